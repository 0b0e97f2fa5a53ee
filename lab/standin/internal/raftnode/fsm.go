// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package raftnode

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"
)

// BlockState is the replicated state: the complete latest block.
type BlockState struct {
	Height        uint64          `json:"height"` // the collection expects it at the start of an entry
	Hash          []byte          `json:"hash,omitempty"`
	Time          uint64          `json:"time"`
	Block         json.RawMessage `json:"block,omitempty"`
	LastSubmitted uint64          `json:"last_submitted"`
}

// fsm holds the latest committed block. It silently rejects entries that would move it backwards.
type fsm struct {
	log   zerolog.Logger
	state atomic.Pointer[BlockState]

	mu  sync.RWMutex
	out chan<- *BlockState
}

func newFSM(log zerolog.Logger) *fsm {
	f := &fsm{log: log}
	f.state.Store(&BlockState{})
	return f
}

// Apply applies a log entry. A rejection appears only in the response, which is never read.
func (f *fsm) Apply(entry *raft.Log) any {
	next := &BlockState{}
	if err := json.Unmarshal(entry.Data, next); err != nil {
		f.log.Error().Err(err).Msg("unmarshal block state")
		return err
	}
	now := f.state.Load()
	if next.Height <= now.Height {
		return fmt.Errorf("invalid height: %d > %d", now.Height, next.Height)
	}
	if next.Time <= now.Time {
		return fmt.Errorf("invalid timestamp: %d > %d", now.Time, next.Time)
	}
	f.state.Store(next)
	f.mu.RLock()
	out := f.out
	f.mu.RUnlock()
	if out != nil {
		select {
		case out <- next:
		default:
			f.log.Warn().Msg("apply channel full, dropping message")
		}
	}
	return nil
}

// Snapshot returns the newest block; there is no history in it.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) { return snapshot{f.state.Load()}, nil }

// Restore replaces the state by that of a snapshot.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	state := &BlockState{}
	if err := json.NewDecoder(r).Decode(state); err != nil {
		return fmt.Errorf("decode snapshot: %w", err)
	}
	f.state.Store(state)
	return nil
}

type snapshot struct{ state *BlockState }

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s.state); err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}
