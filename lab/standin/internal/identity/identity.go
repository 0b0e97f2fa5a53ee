// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package identity holds the Ed25519 key that identifies a node to its peers.
package identity

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
)

type keyFile struct {
	Private []byte `json:"priv_key"`
	Public  []byte `json:"pub_key"`
}

func path(dir string) string { return filepath.Join(dir, "node_key.json") }

// Load reads <dir>/node_key.json and returns the key's peer id.
func Load(dir string) (string, error) {
	raw, err := os.ReadFile(path(dir))
	if err != nil {
		return "", fmt.Errorf("failed to read node key file: %w", err)
	}
	var key keyFile
	if err := json.Unmarshal(raw, &key); err != nil {
		return "", fmt.Errorf("failed to unmarshal node key from file %s: %w", path(dir), err)
	}
	return peerID(key.Public), nil
}

// Create generates a key in dir unless there is one.
func Create(dir string) error {
	if _, err := os.Stat(path(dir)); err == nil {
		return nil
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(keyFile{private, public})
	if err != nil {
		return err
	}
	return os.WriteFile(path(dir), raw, 0o600)
}

// peerID is the libp2p peer id of an Ed25519 key: in base58, the identity multihash of the key's protobuf form.
func peerID(public ed25519.PublicKey) string {
	const alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
	number := new(big.Int).SetBytes(append([]byte{0x00, 0x24, 0x08, 0x01, 0x12, 0x20}, public...))
	var id []byte
	for digit := new(big.Int); number.Sign() > 0; {
		number.DivMod(number, big.NewInt(58), digit)
		id = append(id, alphabet[digit.Int64()])
	}
	slices.Reverse(id)
	return "1" + string(id) // the leading byte 0
}
