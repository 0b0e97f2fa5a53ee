// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package engine

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/ledger"
	"evnode.dev/standin/internal/raftnode"
	"evnode.dev/standin/internal/release"
	"evnode.dev/standin/internal/signer"
)

var (
	errNotProposer = errors.New("not a proposer")
	errNoQuorum    = errors.New("raft cluster does not have quorum")
)

const maxTxsPerBlock = 5000

// producer produces blocks.
type producer struct {
	env    *Env
	log    zerolog.Logger
	state  *ledger.State
	newTxs chan struct{}
}

func newProducer(env *Env) *producer {
	return &producer{env: env, log: env.Log.With().Str("component", "executor").Logger(), newTxs: make(chan struct{}, 1)}
}

// receive ignores blocks from peers, because a producer trusts only its own.
func (p *producer) receive(*ledger.Block) bool { return false }

func (p *producer) run(ctx context.Context) error {
	if err := p.initialize(); err != nil {
		return fmt.Errorf("failed to start executor: failed to initialize state: %w", err)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return p.produceBlocks(ctx) })
	group.Go(func() error { return p.takeTxs(ctx) })
	group.Go(func() error { return p.submit(ctx) })
	return group.Wait()
}

// initialize loads the state, and compares it with the cluster's only if the cluster has committed a block.
func (p *producer) initialize() error {
	state, err := p.env.state()
	if err != nil {
		return err
	}
	if !bytes.Equal(signer.AddressOf(p.env.Signer), state.NextProposer) {
		return errNotProposer
	}
	if p.env.Raft != nil {
		if err := p.compare(state, p.env.Raft.State()); err != nil {
			return err
		}
	}
	if err := p.env.goOnFrom(state); err != nil {
		return err
	}
	p.state = state
	p.log.Info().Uint64("height", state.Height).Str("chain_id", state.ChainID).Msg("initialized state")
	return nil
}

func (p *producer) compare(state *ledger.State, agreed *raftnode.BlockState) error {
	switch {
	case agreed.Height == 0:
	case state.Height > agreed.Height:
		return fmt.Errorf("invalid state: local height (%d) ahead of raft (%d)", state.Height, agreed.Height)
	case state.Height < agreed.Height:
		p.log.Warn().Uint64("local", state.Height).Uint64("raft", agreed.Height).Msg("local state behind raft")
	case !bytes.Equal(state.HeaderHash, agreed.Hash):
		return fmt.Errorf("invalid state: block hash mismatch at height %d: raft=%x local=%x",
			state.Height, agreed.Hash, state.HeaderHash)
	}
	return nil
}

// produceBlocks produces a block every block time. In lazy mode, it does so only if there are transactions or the lazy
// interval has elapsed.
func (p *producer) produceBlocks(ctx context.Context) error {
	cfg := &p.env.Config.Node
	if !sleep(ctx, time.Until(p.state.Time.Add(cfg.BlockTime))) {
		return nil
	}
	due := time.NewTimer(cfg.BlockTime)
	if release.Is(release.Quiet) {
		due.Reset(0)
	}
	var lazyDue <-chan time.Time
	if cfg.LazyMode {
		lazyDue = time.Tick(cfg.LazyBlockInterval)
	}
	hasTxs := false
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.newTxs:
			hasTxs = true
		case <-lazyDue:
			if err := p.attempt(ctx); err != nil {
				return err
			}
		case <-due.C:
			begin := time.Now()
			if !cfg.LazyMode || hasTxs {
				if err := p.attempt(ctx); err != nil {
					return err
				}
				hasTxs = false
			}
			due.Reset(max(cfg.BlockTime-time.Since(begin), 0))
		}
	}
}

// attempt produces a block. It returns only errors that must stop the node.
func (p *producer) attempt(ctx context.Context) error {
	err := p.produce(ctx)
	if errors.Is(err, errCritical) {
		return err
	}
	if err != nil && ctx.Err() == nil {
		p.log.Error().Err(err).Msg("failed to produce block")
	}
	return nil
}

func (p *producer) produce(ctx context.Context) error {
	env, height := p.env, p.state.Height+1
	if env.Raft != nil && !env.Raft.HasQuorum() {
		return errNoQuorum
	}
	if p.backlogged() {
		return nil
	}
	pending := env.Store.Pending()
	if pending != nil && pending.Block.Height == height {
		p.log.Info().Uint64("height", height).Msg("using pending block")
	} else {
		var err error
		if pending, err = p.begin(height); err != nil {
			return err
		}
		if err := env.Store.SetPending(pending); err != nil {
			return fmt.Errorf("failed to save block data: %w", err)
		}
	}
	if env.Raft != nil && !env.Raft.HasQuorum() {
		return errNoQuorum
	}
	block := pending.Block
	hash, err := env.App.Execute(height, block.Time, block.Data.Txs)
	if err != nil {
		return fmt.Errorf("%w: failed to execute transactions: %w", errCritical, err)
	}
	next := p.state.Next(&block.Header, hash)
	block.Signature = ed25519.Sign(env.Signer, block.Header.Bytes())
	if err := env.Rules.Check(p.state, &block.Header); err != nil {
		return fmt.Errorf("%w: failed to validate block: %w", errCritical, err)
	}
	if env.Raft != nil {
		raw, err := json.Marshal(block)
		if err != nil {
			return err
		}
		submitted, _ := env.Store.Counter(chainstore.LastSubmittedHeader)
		if err := env.Raft.Propose(&raftnode.BlockState{
			Height: height, Hash: block.Hash(), Time: block.Time, Block: raw, LastSubmitted: submitted,
		}); err != nil {
			return fmt.Errorf("failed to propose block to raft: %w", err)
		}
	}
	if err := env.Store.Append(block, next, pending.Queued); err != nil {
		return fmt.Errorf("failed to commit batch: %w", err)
	}
	p.state = next
	env.Host.Publish(block)
	p.log.Info().Uint64("height", height).Int("txs", len(block.Data.Txs)).Msg("produced block")
	return nil
}

// begin builds the next block from the queue. The first block of a chain has the genesis time.
func (p *producer) begin(height uint64) (*chainstore.Pending, error) {
	now := time.Now()
	if height == p.env.Genesis.InitialHeight {
		now = p.env.Genesis.StartTime
	}
	// Transactions that the executor drops also leave the queue. Those that fit a later block are still in the client's
	// pool.
	queued, txs := p.env.Store.Queue(maxTxsPerBlock)
	txs, err := p.env.App.Filter(uint64(now.UnixNano()), txs)
	if err != nil {
		return nil, fmt.Errorf("failed to filter transactions: %w", err)
	}
	address := signer.AddressOf(p.env.Signer)
	block := &ledger.Block{Data: ledger.Data{Txs: txs}}
	block.Signer = ledger.Signer{Address: address, PubKey: p.env.Signer.Public().(ed25519.PublicKey)}
	block.Header = ledger.Header{
		ChainID: p.env.Genesis.ChainID, Height: height, Time: uint64(now.UnixNano()), LastHeaderHash: p.state.HeaderHash,
		DataHash: block.Data.Hash(), AppHash: p.state.AppHash, ProposerAddress: address,
	}
	return &chainstore.Pending{Block: block, Queued: queued}, nil
}

func (p *producer) backlogged() bool {
	submitted, _ := p.env.Store.Counter(chainstore.LastSubmittedHeader)
	limit := p.env.Config.Node.MaxPending
	if limit == 0 || p.state.Height < submitted+limit {
		return false
	}
	p.log.Warn().Uint64("submitted", submitted).Uint64("limit", limit).Msg("pending limit reached, skipping block production")
	return true
}

// takeTxs moves transactions from the application's memory into the queue of this store.
func (p *producer) takeTxs(ctx context.Context) error {
	for sleep(ctx, p.env.Config.Node.ScrapeInterval) {
		txs := p.env.App.Take()
		if len(txs) == 0 {
			continue
		}
		if err := p.env.Store.Enqueue(time.Now().UnixNano(), txs); err != nil {
			p.log.Error().Err(err).Msg("failed to queue transactions")
			continue
		}
		select {
		case p.newTxs <- struct{}{}:
		default:
		}
	}
	return nil
}

// submit sends one blob in place of the new blocks, every 1.25 DA block times as ev-node does. What was accepted at one
// submission counts as included at the next.
func (p *producer) submit(ctx context.Context) error {
	store, client := p.env.Store, p.env.daClient()
	if release.Is(release.Quiet) {
		client.OfferWebSocket(ctx)
	}
	// The included height advances one block at a time, so a leader cannot skip the blocks that it never read as a follower.
	_, hasIncluded := store.Counter(chainstore.DAIncluded)
	_, hasSubmitted := store.Counter(chainstore.LastSubmittedHeader)
	frozen := hasSubmitted && !hasIncluded && p.env.Raft != nil && client.Read(ctx, p.env.daStartHeight()) != nil
	for sleep(ctx, p.env.Config.DA.BlockTime*5/4) {
		submitted, _ := store.Counter(chainstore.LastSubmittedHeader)
		if !frozen {
			_ = p.env.include(ctx, client, submitted) // the submission logs a DA node that fails
		}
		height := store.Height()
		if height <= submitted {
			continue
		}
		if err := client.Submit(ctx, fmt.Appendf(nil, "blocks %d to %d", submitted+1, height)); err != nil {
			if ctx.Err() == nil {
				p.log.Error().Err(err).Msg("DA layer submission failed")
			}
			continue
		}
		store.Raise(chainstore.LastSubmittedHeader, height)
		store.Raise(chainstore.LastSubmittedData, height)
	}
	return nil
}
