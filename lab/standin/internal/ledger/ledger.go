// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package ledger defines blocks, the state after them, and the rules for a valid next block. In JSON, blocks and states
// look like the responses of ev-node's RPC.
package ledger

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"evnode.dev/standin/internal/genesis"
	"evnode.dev/standin/internal/signer"
)

// Header is the signed part of a block.
type Header struct {
	ChainID         string `json:"chainId"`
	Height          uint64 `json:"height,string"`
	Time            uint64 `json:"time,string"` // nanoseconds since 1970
	LastHeaderHash  []byte `json:"lastHeaderHash,omitempty"`
	DataHash        []byte `json:"dataHash"`
	AppHash         []byte `json:"appHash"`
	ProposerAddress []byte `json:"proposerAddress"`
}

// SignedHeader is a header with its signature.
type SignedHeader struct {
	Header    `json:"header"`
	Signature []byte `json:"signature"`
	Signer    Signer `json:"signer"`
}

// Signer identifies the key that signed a header.
type Signer struct {
	Address []byte `json:"address"`
	PubKey  []byte `json:"pubKey"`
}

// Block is a signed header with its data.
type Block struct {
	SignedHeader `json:"header"`
	Data         Data `json:"data"`
}

// Data is the content of a block.
type Data struct {
	Txs [][]byte `json:"txs,omitempty"`
}

// Bytes is the form that is signed.
func (h *Header) Bytes() []byte {
	raw, _ := json.Marshal(h)
	return raw
}

// When is the header's time.
func (h *Header) When() time.Time { return time.Unix(0, int64(h.Time)).UTC() }

// Hash is the data hash that a header contains.
func (d *Data) Hash() []byte {
	all := sha256.New()
	for _, tx := range d.Txs {
		one := sha256.Sum256(tx)
		all.Write(one[:])
	}
	return all.Sum(nil)
}

// Verify checks a block without any state: the proposer has signed it, and its data matches its header.
func (b *Block) Verify(proposer []byte) error {
	switch key := b.Signer.PubKey; {
	case len(key) != ed25519.PublicKeySize || !bytes.Equal(signer.Address(key), b.ProposerAddress):
		return errors.New("invalid header: signer's address does not match the proposer")
	case !ed25519.Verify(key, b.Header.Bytes(), b.Signature):
		return errors.New("invalid header: signature verification failed")
	case !bytes.Equal(b.ProposerAddress, proposer):
		return fmt.Errorf("unexpected proposer - got: %x, want: %x", b.ProposerAddress, proposer)
	case !bytes.Equal(b.DataHash, b.Data.Hash()):
		return errors.New("header-data validation failed: data hash does not match")
	}
	return nil
}

// State is what a node knows after its last block.
type State struct {
	ChainID       string    `json:"chainId"`
	InitialHeight uint64    `json:"initialHeight,string"`
	Height        uint64    `json:"lastBlockHeight,omitempty,string"`
	Time          time.Time `json:"lastBlockTime"`
	HeaderHash    []byte    `json:"headerHash,omitempty"` // not part of an RPC response
	AppHash       []byte    `json:"appHash"`
	NextProposer  []byte    `json:"nextProposerAddress"`
}

// Initial is the state before the first block.
func Initial(g *genesis.Genesis, appHash []byte) *State {
	return &State{
		ChainID: g.ChainID, InitialHeight: g.InitialHeight, Height: g.InitialHeight - 1, Time: g.StartTime.UTC(),
		AppHash: appHash, NextProposer: g.ProposerAddress,
	}
}

// Next is the state after a block whose execution gave appHash.
func (s *State) Next(h *Header, appHash []byte) *State {
	next := *s
	next.Height, next.Time, next.HeaderHash, next.AppHash = h.Height, h.When(), h.Hash(), appHash
	return &next
}

// ErrInvalidState means that the block and the local state are on different forks. The node stops.
var ErrInvalidState = errors.New("invalid state")

// Rules checks blocks against a state. A process has one instance, which accepts the first wrong parent hash, as
// ev-node does.
type Rules struct {
	wrongParents atomic.Int32
}

// Check verifies that a header may follow a state.
func (r *Rules) Check(s *State, h *Header) error {
	if h.ChainID != s.ChainID {
		return fmt.Errorf("invalid chain ID - got %s, want %s", h.ChainID, s.ChainID)
	}
	if len(s.HeaderHash) == 0 {
		return nil
	}
	if h.Height != s.Height+1 {
		return fmt.Errorf("invalid block height - got: %d, want: %d", h.Height, s.Height+1)
	}
	if s.Time.After(h.When()) {
		return fmt.Errorf("invalid block time - got: %v, last: %v", h.When(), s.Time)
	}
	if !bytes.Equal(h.LastHeaderHash, s.HeaderHash) && r.wrongParents.Add(1) > 1 {
		return fmt.Errorf("%w: invalid last header hash - got: %x, want: %x", ErrInvalidState, h.LastHeaderHash, s.HeaderHash)
	}
	if !bytes.Equal(h.AppHash, s.AppHash) {
		return fmt.Errorf("%w: invalid last app hash - got: %x, want: %x", ErrInvalidState, h.AppHash, s.AppHash)
	}
	return nil
}
