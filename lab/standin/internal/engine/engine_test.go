// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package engine

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/genesis"
	"evnode.dev/standin/internal/ledger"
	"evnode.dev/standin/internal/raftnode"
	"evnode.dev/standin/internal/signer"
)

// slowClient builds only on its head, like geth.
type slowClient struct {
	Executor
	head      atomic.Uint64
	executing chan struct{}
}

func (c *slowClient) Execute(height, _ uint64, _ [][]byte) ([]byte, error) {
	if !c.head.CompareAndSwap(height-1, height) {
		return nil, errors.New("parentHash is not current head")
	}
	close(c.executing)
	time.Sleep(200 * time.Millisecond)
	return nil, nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestFollowerIsElectedWhileItExecutesTheLastBlock(t *testing.T) {
	public, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	block := &ledger.Block{}
	block.Header = ledger.Header{Height: 1, DataHash: block.Data.Hash(), ProposerAddress: signer.AddressOf(key)}
	block.Signer.PubKey, block.Signature = public, ed25519.Sign(key, block.Header.Bytes())
	raw, err := json.Marshal(block)
	must(t, err)
	store, err := chainstore.Open(t.TempDir())
	must(t, err)
	defer store.Close()
	must(t, store.SetState(ledger.Initial(&genesis.Genesis{InitialHeight: 1, ProposerAddress: block.ProposerAddress}, nil)))
	client := &slowClient{executing: make(chan struct{})}
	env := &Env{Store: store, App: client}
	follower := newFollower(env)
	follower.setReady(true)

	go follower.handle(block, "p2p")
	<-client.executing
	must(t, (&Role{env: env, worker: follower}).Recover(&raftnode.BlockState{Height: 1, Hash: block.Hash(), Block: raw}))

	if store.Height() != 1 {
		t.Fatal("the block is not in the store")
	}
}
