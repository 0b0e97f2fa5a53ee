// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package rpc serves a node's HTTP API: Connect unary calls in JSON, health, and the Raft role.
package rpc

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/ledger"
	"evnode.dev/standin/internal/p2p"
	"evnode.dev/standin/internal/raftnode"
	"evnode.dev/standin/internal/settings"
)

// A follower is ready while its latest block is at most this old, and any node while it is at most this far behind.
const (
	readyWithin  = 15 * time.Second
	readyBlocks  = 15
	requestLimit = 10 * time.Second
)

// Sources has the data for the responses.
type Sources struct {
	Config *settings.Config
	Store  *chainstore.Store
	Host   *p2p.Host
	Raft   *raftnode.Node
	Leads  bool // the role that this server belongs to

	// Pending returns the newest block whose header is known during a sync, or nil.
	Pending func() *ledger.Block
}

// An answer is a JSON response object. As in protobuf's JSON, 64-bit numbers are strings.
type answer map[string]any

type request struct {
	Height string `json:"height"`
	Key    string `json:"key"`
}

// errNoState is answered with 404, every other error with 500.
var errNoState = errors.New("failed to get state")

// New returns the server. The caller listens and serves.
func New(s Sources) *http.Server {
	mux := http.NewServeMux()
	for name, procedure := range map[string]func(request) (answer, error){
		"StoreService/GetState":        s.state,
		"StoreService/GetBlock":        s.block,
		"StoreService/GetP2PStoreInfo": s.stores,
		"StoreService/GetMetadata":     s.metadata,
		"P2PService/GetNetInfo":        s.netInfo,
		"ConfigService/GetNamespace":   s.namespace,
	} {
		mux.HandleFunc("POST /evnode.v1."+name, func(w http.ResponseWriter, r *http.Request) { serve(w, r, procedure) })
	}
	mux.HandleFunc("GET /raft/node", s.raftNode)
	mux.HandleFunc("GET /health/live", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "OK") })
	mux.HandleFunc("GET /health/ready", s.ready)
	return &http.Server{Handler: mux, ReadTimeout: requestLimit, WriteTimeout: requestLimit}
}

func serve(w http.ResponseWriter, r *http.Request, procedure func(request) (answer, error)) {
	w.Header().Set("Content-Type", "application/json")
	var asked request
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(answer{"code": "invalid_argument", "message": err.Error()})
		return
	}
	reply, err := procedure(asked)
	switch {
	case errors.Is(err, errNoState):
		w.WriteHeader(http.StatusNotFound)
		reply = answer{"code": "not_found", "message": err.Error()}
	case err != nil:
		w.WriteHeader(http.StatusInternalServerError)
		reply = answer{"code": "internal", "message": err.Error()}
	}
	_ = json.NewEncoder(w).Encode(reply)
}

func (s Sources) state(request) (answer, error) {
	state := s.Store.State()
	if state == nil {
		return nil, errNoState
	}
	public := *state
	public.HeaderHash = nil // only GetP2PStoreInfo returns it
	return answer{"state": public}, nil
}

// block returns the block at a height, or the latest one for height 0.
func (s Sources) block(asked request) (answer, error) {
	height, err := strconv.ParseUint(asked.Height, 10, 64)
	if err != nil {
		return nil, err
	}
	if height == 0 {
		height = s.Store.Height()
	}
	block, err := s.Store.Block(height)
	if err != nil {
		return nil, fmt.Errorf("failed to retrieve block data: %w", err)
	}
	return answer{"block": block}, nil
}

func (s Sources) stores(request) (answer, error) {
	headers := answer{"label": "Header Store"}
	if state := s.Store.State(); state != nil && state.Height > 0 {
		headers["head"] = answer{"height": strconv.FormatUint(state.Height, 10), "hash": state.HeaderHash, "time": state.Time}
		if b := s.Pending(); b != nil && b.Height > state.Height+1 {
			headers["head"] = answer{"height": strconv.FormatUint(b.Height, 10), "hash": b.Hash(), "time": b.When()}
		}
	}
	return answer{"stores": []answer{headers}}, nil
}

func (s Sources) metadata(asked request) (answer, error) {
	number, isSet := s.Store.Counter(asked.Key)
	if !isSet {
		return nil, fmt.Errorf("%w: no metadata for key '%s'", errNoState, asked.Key)
	}
	return answer{"value": binary.LittleEndian.AppendUint64(nil, number)}, nil
}

func (s Sources) netInfo(request) (answer, error) {
	return answer{"netInfo": answer{"id": s.Host.ID(), "listenAddresses": s.Host.Addresses()}}, nil
}

func (s Sources) namespace(request) (answer, error) {
	headers, data := s.Config.DA.Namespace, s.Config.DA.DataNamespace
	if data == "" {
		data = headers
	}
	return answer{"headerNamespace": namespaceHex(headers), "dataNamespace": namespaceHex(data)}, nil
}

// namespaceHex is the 29-byte DA namespace of a name: version 0, 18 zero bytes, 10 bytes of the name's SHA-256.
func namespaceHex(name string) string {
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("0x%038x%x", 0, sum[:10])
}

func (s Sources) raftNode(w http.ResponseWriter, _ *http.Request) {
	if s.Raft == nil {
		panic(http.ErrAbortHandler) // without Raft, the connection is closed without a response
	}
	leads := s.Raft.IsLeader()
	if id := s.Raft.LeaderID(); id != "" {
		leads = id == s.Raft.ID()
	}
	_ = json.NewEncoder(w).Encode(answer{"is_leader": leads, "node_id": s.Raft.ID()})
}

func (s Sources) ready(w http.ResponseWriter, _ *http.Request) {
	if reason := s.unready(); reason != "" {
		http.Error(w, "UNREADY: "+reason, http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "READY")
}

func (s Sources) unready() string {
	if !s.Leads && s.Host.Connected() == 0 {
		return "no peers connected"
	}
	state := s.Store.State()
	if state == nil || state.Height == 0 {
		return "no blocks yet"
	}
	limit := readyWithin
	if s.Leads {
		limit = 5 * s.Config.Node.BlockTime
		if s.Config.Node.LazyMode {
			limit = 2 * s.Config.Node.LazyBlockInterval
		}
	}
	if time.Since(state.Time) > limit {
		return "newest block is too old"
	}
	if best, _ := s.Host.Best(); best > state.Height+readyBlocks {
		return "behind best-known head"
	}
	return ""
}
