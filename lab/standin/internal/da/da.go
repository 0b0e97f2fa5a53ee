// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package da is a client for the calls to a Celestia node that decide whether a chain can publish and read its blocks.
package da

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A submission to Celestia returns only after the next DA block.
const requestTimeout = 30 * time.Second

// Client sends every call as an HTTP POST, also to a WebSocket address.
type Client struct {
	url, token string
	namespace  []byte
	http       *http.Client
}

// New returns a client for one namespace. An empty token sends no Authorization header.
func New(address, token, namespace string) *Client {
	if rest, isWebSocket := strings.CutPrefix(address, "ws"); isWebSocket {
		address = "http" + rest
	}
	sum := sha256.Sum256([]byte(namespace))
	return &Client{
		url: address, token: token, namespace: append(make([]byte, 19), sum[:10]...),
		// Without keep-alives, a connection that a network fault has broken is not used again.
		http: &http.Client{Timeout: requestTimeout, Transport: &http.Transport{DisableKeepAlives: true}},
	}
}

// Submit publishes one blob.
func (c *Client) Submit(ctx context.Context, data []byte) error {
	blob := map[string]any{"namespace": c.namespace, "data": data, "share_version": 0}
	return c.call(ctx, nil, "blob.Submit", []any{blob}, struct{}{})
}

// Read fails if the node does not serve the blobs at a DA height.
func (c *Client) Read(ctx context.Context, height uint64) error {
	err := c.call(ctx, nil, "blob.GetAll", height, [][]byte{c.namespace})
	if err != nil && strings.Contains(err.Error(), "blob: not found") {
		return nil
	}
	return err
}

// Head returns the latest DA height. It fails if the node is unreachable or rejects the token.
func (c *Client) Head(ctx context.Context) (uint64, error) {
	var head struct{ Header struct{ Height json.Number } }
	if err := c.call(ctx, &head, "header.LocalHead"); err != nil {
		return 0, err
	}
	height, _ := strconv.ParseUint(head.Header.Height.String(), 10, 64) // 0 for a node that is not Celestia
	return height, nil
}

// OfferWebSocket sends the request with which a subscription begins, and ignores the response.
func (c *Client) OfferWebSocket(ctx context.Context) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url, nil)
	if err != nil {
		return
	}
	request.Header.Set("Upgrade", "websocket")
	if response, err := c.http.Do(request); err == nil {
		_ = response.Body.Close()
	}
}

func (c *Client) call(ctx context.Context, result any, method string, params ...any) error {
	body, err := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": 1, "method": method, "params": append([]any{}, params...)})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("http status %s", response.Status)
	}
	answer := struct {
		Result any
		Error  *struct{ Message string }
	}{Result: result}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return err
	}
	if answer.Error != nil {
		return errors.New(answer.Error.Message)
	}
	return nil
}
