// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package raftnode

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

var (
	// A process cannot go back from leading to following.
	errLeadershipLost = errors.New("leader lock lost")
	errNextEvent      = errors.New("wait for the next event")
)

// Role is what a process does while it leads or follows.
type Role interface {
	Run(ctx context.Context) error
	// Distance is the local height minus the committed one. Equal heights with different hashes are an error.
	Distance(state *BlockState) (int, error)
	// Recover brings the local store to the committed block, if it is only one block behind.
	Recover(state *BlockState) error
}

// Elector runs the roles.
type Elector struct {
	log              zerolog.Logger
	node             *Node
	leader, follower func() Role

	role             Role
	started, leading bool
	stopRole         context.CancelFunc
	running          sync.WaitGroup
	failed           chan error
}

// NewElector returns an elector. The two functions create a role when it is needed.
func NewElector(log zerolog.Logger, node *Node, leader, follower func() Role) *Elector {
	return &Elector{log: log, node: node, leader: leader, follower: follower,
		stopRole: func() {}, failed: make(chan error, 1)}
}

// Run follows the elections until ctx is cancelled, a role fails, or the leadership is lost.
func (e *Elector) Run(ctx context.Context) error {
	defer e.stop()
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()
	ticks := tick.C
	for {
		var err error
		select {
		case leads := <-e.node.raft.LeaderCh():
			e.log.Info().Msg("Raft leader changed notification")
			switch {
			case leads && !e.leading:
				err = e.lead(ctx)
			case !leads && e.leading:
				e.stopRole()
				e.log.Info().Msg("lost leadership")
				return errLeadershipLost
			case !leads && !e.started:
				err = e.follow(ctx)
			}
		case <-ticks:
			id := e.node.LeaderID()
			if id == "" {
				continue
			}
			ticks = nil
			if !e.started && id != e.node.ID() {
				err = e.follow(ctx)
			}
		case err = <-e.failed:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err != nil && !errors.Is(err, errNextEvent) {
			return err
		}
	}
}

func (e *Elector) stop() {
	e.stopRole()
	e.running.Wait()
}

func (e *Elector) start(ctx context.Context, name string) {
	e.stop()
	inner, cancel := context.WithCancel(ctx)
	e.stopRole = cancel
	role := e.role
	e.running.Go(func() {
		if err := role.Run(inner); err != nil && !errors.Is(err, context.Canceled) {
			_ = e.node.transfer()
			select {
			case e.failed <- fmt.Errorf("%s worker exited unexpectedly: %s", name, err):
			default:
			}
		}
	})
}

func (e *Elector) follow(ctx context.Context) error {
	e.log.Info().Msg("starting follower operations")
	e.started = true
	e.role = e.follower()
	e.node.caughtUp(e.node.sendTimeout)
	if err := e.verify(ctx); err != nil {
		return err
	}
	e.start(ctx, "follower")
	return nil
}

// verify compares the store of a starting follower with the cluster's committed block.
func (e *Elector) verify(ctx context.Context) error {
	hasBlock := func() bool { return e.node.State().Height > 0 }
	if !hasBlock() && !await(ctx, e.node.sendTimeout, hasBlock) {
		e.log.Info().Msg("raft state still at height 0 after wait; skipping recovery to allow normal sync")
		return ctx.Err()
	}
	state := e.node.State()
	diff, err := e.role.Distance(state)
	if err == nil && diff <= 0 {
		return nil // the cluster will deliver the missing blocks
	}
	e.log.Info().Err(err).Uint64("raft_height", state.Height).Int("diff", diff).
		Msg("follower not synced, attempting recovery before start")
	if rerr := e.role.Recover(state); rerr != nil {
		e.log.Error().Err(rerr).Msg("follower recovery failed")
		return errors.Join(err, rerr)
	}
	return nil
}

func (e *Elector) lead(ctx context.Context) error {
	if !e.node.caughtUp(e.node.sendTimeout) {
		e.log.Error().Msg("failed to wait for messages to land - FSM lagging, abdicating to prevent safety violation")
		if err := e.node.transfer(); err != nil {
			e.log.Error().Err(err).Msg("failed to transfer leadership")
		}
		return errNextEvent
	}
	if e.started { // only a process that followed before compares itself with the cluster
		if err := e.promote(ctx); err != nil {
			return err
		}
	}
	e.log.Info().Msg("starting leader operations")
	e.role, e.started, e.leading = e.leader(), true, true
	e.start(ctx, "leader")
	return nil
}

func (e *Elector) promote(ctx context.Context) error {
	e.log.Info().Msg("became leader, stopping follower operations")
	if e.node.LeaderID() != e.node.ID() {
		e.log.Info().Msg("lost leadership during sync wait")
		return errNextEvent
	}
	state := e.node.State()
	diff, err := e.role.Distance(state)
	if err != nil {
		return err
	}
	if diff < -1 {
		if err := e.waitForStore(ctx); err != nil {
			return err
		}
		state = e.node.State()
		if diff, err = e.role.Distance(state); err != nil {
			return err
		}
	}
	if diff != 0 {
		e.log.Info().Msg("became leader but not synced, attempting recovery")
		if err := e.role.Recover(state); err != nil {
			e.log.Error().Err(err).Msg("recovery failed")
			_ = e.node.transfer()
			return err
		}
		e.log.Info().Msg("recovery successful")
	}
	e.log.Info().Msg("became leader, stopping follower operations")
	e.stop()
	return nil
}

// waitForStore gives a new leader whose store is far behind a short time to catch up, and otherwise transfers the
// leadership.
func (e *Elector) waitForStore(ctx context.Context) error {
	e.log.Warn().Msg("became leader but store is significantly behind raft state; waiting for block-store sync")
	isNear := func() bool {
		diff, err := e.role.Distance(e.node.State())
		return err == nil && diff >= -1
	}
	leads := func() bool { return e.node.LeaderID() == e.node.ID() }
	await(ctx, e.node.drain, func() bool { return isNear() || !leads() })
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !leads():
		e.log.Info().Msg("lost leadership while waiting for block-store sync; skipping abdication")
		return errNextEvent
	case isNear():
		e.log.Info().Msg("block store caught up after wait; proceeding as leader")
		return nil
	}
	e.log.Warn().Msg("store still significantly behind raft state after wait; abdicating to prevent stalled block production")
	if err := e.node.transfer(); err != nil {
		return fmt.Errorf("leadership transfer failed after store-lag abdication: %w", err)
	}
	return errNextEvent
}
