// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package engine produces and syncs blocks, once the node knows its role.
package engine

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/da"
	"evnode.dev/standin/internal/genesis"
	"evnode.dev/standin/internal/ledger"
	"evnode.dev/standin/internal/p2p"
	"evnode.dev/standin/internal/raftnode"
	"evnode.dev/standin/internal/rpc"
	"evnode.dev/standin/internal/settings"
)

// How a starting role waits for a peer that has its own last block.
const (
	firstRetry   = time.Second
	longestRetry = 10 * time.Second
	giveUpAfter  = 30 * time.Second
)

// Executor applies blocks. It is the in-process application or an external execution client.
type Executor interface {
	// Init returns the hash of the first state.
	Init() ([]byte, error)
	// Reconcile brings the executor to the height of the node's store, whose blocks it may read.
	Reconcile(height uint64, read func(height uint64) (time uint64, txs [][]byte, err error)) error
	// Filter returns those transactions that can be in the next block, which will have this time.
	Filter(time uint64, txs [][]byte) ([][]byte, error)
	// Execute applies a block and returns the new hash.
	Execute(height, time uint64, txs [][]byte) ([]byte, error)
	// Take returns the transactions that have arrived since the last call.
	Take() [][]byte
}

// Env is what all roles of a process share.
type Env struct {
	Config  *settings.Config
	Genesis *genesis.Genesis
	Store   *chainstore.Store
	App     Executor
	Signer  ed25519.PrivateKey // nil on a node that only follows
	Host    *p2p.Host
	Raft    *raftnode.Node // nil if Raft is off
	Rules   ledger.Rules
	Log     zerolog.Logger

	includedBefore uint64 // only one role runs at a time
}

// state returns the state of the store, or the one before the first block.
func (e *Env) state() (*ledger.State, error) {
	if state := e.Store.State(); state != nil {
		return state, nil
	}
	hash, err := e.App.Init()
	if err != nil {
		return nil, fmt.Errorf("failed to initialize execution client: %w", err)
	}
	return ledger.Initial(e.Genesis, hash), nil
}

// goOnFrom stores a state and brings the executor to its height.
func (e *Env) goOnFrom(state *ledger.State) error {
	if err := e.Store.SetState(state); err != nil {
		return err
	}
	err := e.App.Reconcile(state.Height, func(height uint64) (uint64, [][]byte, error) {
		block, err := e.Store.Block(height)
		if err != nil {
			return 0, nil, err
		}
		return block.Time, block.Data.Txs, nil
	})
	if err != nil {
		return fmt.Errorf("failed to sync execution layer: %w", err)
	}
	return nil
}

// worker produces or syncs blocks until its context is cancelled or it fails.
type worker interface {
	run(ctx context.Context) error
	receive(b *ledger.Block) bool
}

// Role is one period of leading or following. It implements raftnode.Role.
type Role struct {
	env    *Env
	leads  bool
	worker worker
	server *http.Server
}

// NewLeader returns a role that produces blocks.
func NewLeader(env *Env) *Role {
	env.Log.Info().Msg("Starting aggregator node")
	return newRole(env, true, newProducer(env), func() *ledger.Block { return nil })
}

// NewFollower returns a role that syncs blocks from peers and from Raft.
func NewFollower(env *Env) *Role {
	env.Log.Info().Msg("Starting syncing node")
	follower := newFollower(env)
	return newRole(env, false, follower, follower.pending)
}

func newRole(env *Env, leads bool, worker worker, pending func() *ledger.Block) *Role {
	server := rpc.New(rpc.Sources{
		Config: env.Config, Store: env.Store, Host: env.Host, Raft: env.Raft, Leads: leads, Pending: pending,
	})
	return &Role{env: env, leads: leads, worker: worker, server: server}
}

// Run starts the RPC server, waits for peers if ev-node would, and then works until ctx is cancelled or the work fails.
func (r *Role) Run(parent context.Context) error {
	group, ctx := errgroup.WithContext(parent)
	group.Go(func() error {
		r.env.Log.Info().Str("addr", r.env.Config.RPC.Address).Msg("Started RPC server")
		listener, err := net.Listen("tcp", r.env.Config.RPC.Address)
		if err != nil {
			return err
		}
		if err := r.server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
	// As in ev-node, a role that is cancelled during this wait leaves its RPC listener open, so the next role of the
	// same process cannot listen.
	if err := r.join(ctx); err != nil {
		return fmt.Errorf("failed to initialize stores from P2P: %w", err)
	}
	defer r.env.Host.Attach(nil, nil)
	group.Go(func() error {
		defer func() {
			limit, done := context.WithTimeout(context.Background(), 3*time.Second)
			defer done()
			_ = r.server.Shutdown(limit)
		}()
		if err := r.worker.run(ctx); err != nil {
			return fmt.Errorf("components started with error: %w", err)
		}
		return nil
	})
	return group.Wait()
}

// join serves blocks to peers, waits until one of them has this node's last block (or block 1, if its store is empty),
// and then accepts new blocks. A node without peers does not wait, nor does a Raft leader with an empty store.
func (r *Role) join(ctx context.Context) error {
	env := r.env
	env.Host.Attach(env.Store, nil)
	hasPeers := env.Host.Connected() > 0 || (!r.leads && env.Config.P2P.Peers != "")
	if hasPeers && !(env.Raft.IsLeader() && env.Store.Height() == 0) {
		if err := r.awaitPeer(ctx); err != nil {
			return err
		}
	}
	env.Host.Attach(env.Store, r.worker.receive)
	return nil
}

func (r *Role) awaitPeer(ctx context.Context) error {
	end := time.Now().Add(giveUpAfter)
	for pause := firstRetry; ; pause = min(2*pause, longestRetry) {
		_, err := r.env.Host.Fetch(ctx, max(r.env.Store.Height(), r.env.Genesis.InitialHeight))
		if err == nil {
			return nil
		}
		r.env.Log.Info().Err(err).Dur("retry_in", pause).
			Msg("headers not yet available from peers, waiting to initialize header sync")
		if !sleep(ctx, min(pause, time.Until(end))) {
			return ctx.Err()
		}
		if !time.Now().Before(end) {
			r.env.Log.Warn().Msg("P2P header sync initialization timed out, deferring to DA sync")
			return nil
		}
	}
}

// sleep waits for d, and returns false if ctx was cancelled first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// Distance implements raftnode.Role.
func (r *Role) Distance(agreed *raftnode.BlockState) (int, error) {
	height := r.env.Store.Height()
	if height != agreed.Height || height == 0 {
		return int(height) - int(agreed.Height), nil
	}
	return 0, r.compare(agreed)
}

// compare checks that the store has the block that the cluster committed.
func (r *Role) compare(agreed *raftnode.BlockState) error {
	block, err := r.env.Store.Block(agreed.Height)
	if err != nil {
		return fmt.Errorf("get header for sync check at height %d: %w", agreed.Height, err)
	}
	if hash := block.Hash(); !bytes.Equal(hash, agreed.Hash) {
		return fmt.Errorf("local state diverged from raft at height %d: header hash mismatch: %x vs %x",
			agreed.Height, hash, agreed.Hash)
	}
	return nil
}

// Recover implements raftnode.Role.
func (r *Role) Recover(agreed *raftnode.BlockState) error {
	f, follows := r.worker.(*follower)
	if !follows {
		return errors.New("recovery not supported in this mode")
	}
	if len(agreed.Block) == 0 {
		return errors.New("unmarshal header: signed header's Header is nil")
	}
	// The follower may be executing the same block. ev-node takes no lock, but retries an execution that fails.
	f.mu.Lock()
	defer f.mu.Unlock()
	state, err := r.env.state()
	if err != nil {
		return err
	}
	switch {
	case state.Height+1 == agreed.Height:
		block := &ledger.Block{}
		if err := json.Unmarshal(agreed.Block, block); err != nil {
			return err
		}
		return f.apply(state, block, "raft")
	case state.Height >= agreed.Height:
		// The store is ahead of an older Raft state, and has blocks that the cluster will deliver later.
		return r.compare(agreed)
	}
	return nil
}

func (e *Env) daClient() *da.Client {
	return da.New(e.Config.DA.Address, e.Config.DA.AuthToken, e.Config.DA.Namespace)
}

// daStartHeight is the first DA height that a node without an included block reads.
func (e *Env) daStartHeight() uint64 {
	if e.Config.DA.StartHeight > 0 {
		return e.Config.DA.StartHeight
	}
	return e.Genesis.DAStartHeight
}
