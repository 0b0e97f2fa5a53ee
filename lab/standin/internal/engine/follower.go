// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package engine

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/ledger"
	"evnode.dev/standin/internal/raftnode"
)

const (
	raftBuffer = 100
	fetchPause = 100 * time.Millisecond
	maxWaiting = 10000
)

// errCritical stops the node.
var errCritical = errors.New("critical failure")

// follower applies blocks in order, from any source. The first block at a height wins.
type follower struct {
	env    *Env
	log    zerolog.Logger
	failed chan error

	mu      sync.Mutex
	ready   bool
	waiting map[uint64]*ledger.Block

	// Not behind mu, which is held while a block is executed.
	received atomic.Pointer[ledger.Block] // the last block that a peer has pushed
	syncing  atomic.Bool                  // whether the last attempt to fetch a block succeeded
}

func newFollower(env *Env) *follower {
	return &follower{env: env, log: env.Log.With().Str("component", "syncer").Logger(),
		failed: make(chan error, 1), waiting: map[uint64]*ledger.Block{}}
}

func (f *follower) run(ctx context.Context) error {
	state, err := f.env.state()
	if err == nil {
		err = f.env.goOnFrom(state)
	}
	if err != nil {
		return fmt.Errorf("failed to start syncer: %w", err)
	}
	f.log.Info().Uint64("height", state.Height).Msg("initialized syncer state")
	f.setReady(true)
	defer f.setReady(false)
	group, ctx := errgroup.WithContext(ctx)
	if f.env.Raft != nil {
		blocks := make(chan *raftnode.BlockState, raftBuffer)
		f.env.Raft.Deliver(blocks)
		defer f.env.Raft.Deliver(nil)
		group.Go(func() error { return f.fromRaft(ctx, blocks) })
	}
	group.Go(func() error { return f.fromPeers(ctx) })
	if f.env.Config.DA.Address != "" {
		group.Go(func() error { return f.followIncluded(ctx) })
	}
	group.Go(func() error {
		select {
		case err := <-f.failed:
			return err
		case <-ctx.Done():
			return nil
		}
	})
	return group.Wait()
}

func (f *follower) setReady(ready bool) {
	f.mu.Lock()
	f.ready = ready
	f.mu.Unlock()
}

func (f *follower) fromRaft(ctx context.Context, blocks <-chan *raftnode.BlockState) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case agreed := <-blocks:
			f.env.Store.Raise(chainstore.LastSubmittedHeader, agreed.LastSubmitted)
			f.env.Store.Raise(chainstore.LastSubmittedData, agreed.LastSubmitted)
			block := &ledger.Block{}
			if err := json.Unmarshal(agreed.Block, block); err != nil {
				f.log.Error().Err(err).Uint64("height", agreed.Height).Msg("failed to apply raft block")
				continue
			}
			f.handle(block, "raft")
		}
	}
}

// fromPeers fetches the missing blocks up to the highest one that any peer is known to have.
func (f *follower) fromPeers(ctx context.Context) error {
	for {
		next := f.env.Store.Height() + 1
		best, _ := f.env.Host.Best()
		if best >= next {
			if block, err := f.env.Host.Fetch(ctx, next); err == nil {
				f.handle(block, "p2p")
			}
		}
		advanced := f.env.Store.Height() >= next
		f.syncing.Store(advanced)
		if !advanced && !sleep(ctx, fetchPause) {
			return nil
		}
	}
}

// pending returns the block that a sync is heading for, or nil. ev-node downloads the headers up to it in advance, but
// only if its peers have the blocks in between.
func (f *follower) pending() *ledger.Block {
	if !f.syncing.Load() {
		return nil
	}
	return f.received.Load()
}

// followIncluded takes the DA-included height from Raft and the peers, but only while this node could read it from the DA layer:
// it needs access, and the start height until it has seen its first included block.
func (f *follower) followIncluded(ctx context.Context) error {
	store, client := f.env.Store, f.env.daClient()
	if strings.Contains(f.env.Config.DA.Address, "@") {
		f.log.Info().Msg("starting poll loop")
	}
	for {
		var err error
		if _, hasIncluded := store.Counter(chainstore.DAIncluded); !hasIncluded {
			err = client.Read(ctx, f.env.daStartHeight())
		}
		if err == nil {
			submitted, _ := store.Counter(chainstore.LastSubmittedHeader)
			_, included := f.env.Host.Best()
			err = f.env.include(ctx, client, min(max(included, submitted), store.Height()))
		}
		if err != nil && ctx.Err() == nil {
			f.log.Warn().Err(err).Msg("failed to read from the DA layer")
		}
		if !sleep(ctx, f.env.Config.DA.BlockTime) {
			return nil
		}
	}
}

// receive accepts a block from a peer. A block that the proposer has signed is forwarded.
func (f *follower) receive(b *ledger.Block) bool {
	if b.Height <= f.env.Store.Height() || b.Verify(f.env.Genesis.ProposerAddress) != nil {
		return false
	}
	f.received.Store(b)
	f.mu.Lock()
	waiting := f.waiting[b.Height]
	f.mu.Unlock()
	if waiting != nil && bytes.Equal(waiting.Hash(), b.Hash()) {
		return false
	}
	f.handle(b, "p2p")
	return true
}

// handle applies a block if it is the next one, and then the buffered blocks that follow it.
func (f *follower) handle(b *ledger.Block, source string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for b != nil {
		state := f.env.Store.State()
		if state != nil && b.Height <= state.Height {
			return
		}
		if !f.ready || b.Height != state.Height+1 {
			if len(f.waiting) < maxWaiting {
				f.waiting[b.Height] = b
			}
			return
		}
		delete(f.waiting, b.Height)
		if err := f.apply(state, b, source); err != nil {
			f.log.Error().Err(err).Uint64("height", b.Height).Str("source", source).Msg("failed to sync next block")
			if errors.Is(err, errCritical) || errors.Is(err, ledger.ErrInvalidState) {
				select {
				case f.failed <- err:
				default:
				}
			}
			return
		}
		b = f.waiting[b.Height+1]
	}
}

// apply checks, executes and stores a block.
func (f *follower) apply(state *ledger.State, b *ledger.Block, source string) error {
	f.log.Info().Uint64("height", b.Height).Str("source", source).Msg("syncing block")
	if err := b.Verify(state.NextProposer); err != nil {
		return err
	}
	if err := f.env.Rules.Check(state, &b.Header); err != nil {
		return err
	}
	hash, err := f.env.App.Execute(b.Height, b.Time, b.Data.Txs)
	if err != nil {
		return fmt.Errorf("%w: failed to execute transactions: %w", errCritical, err)
	}
	return f.env.Store.Append(b, state.Next(&b.Header, hash), nil)
}
