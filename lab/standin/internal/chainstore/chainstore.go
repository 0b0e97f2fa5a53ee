// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package chainstore keeps a node's blocks, state, queued transactions and counters in one database.
package chainstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"evnode.dev/standin/internal/kvdb"
	"evnode.dev/standin/internal/ledger"
)

// Counters, by their names in ev-node's metadata.
const (
	DAIncluded          = "d"
	LastSubmittedHeader = "last-submitted-header-height"
	LastSubmittedData   = "last-submitted-data-height"
)

// ErrNotFound is returned for a missing key.
var ErrNotFound = errors.New("datastore: key not found")

// Store is safe for concurrent use.
type Store struct {
	db *kvdb.DB

	mu       sync.Mutex
	state    *ledger.State     // as in the database
	counters map[string]uint64 // written only by Close, so a killed process loses them
}

// Open opens the store in dir.
func Open(dir string) (*Store, error) {
	db, err := kvdb.Open(dir)
	if err != nil {
		return nil, err
	}
	s := &Store{db: db, counters: map[string]uint64{}}
	db.Get("state", &s.state)
	db.Get("counters", &s.counters)
	return s, nil
}

// Close writes the counters and closes the database.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(s.db.Commit(kvdb.Batch{"counters": s.counters}), s.db.Close())
}

// State returns the state after the last block, or nil if there is none. The caller must not modify it.
func (s *Store) State() *ledger.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// SetState stores a state without a block.
func (s *Store) SetState(state *ledger.State) error { return s.commit(state, kvdb.Batch{}) }

func (s *Store) commit(state *ledger.State, batch kvdb.Batch) error {
	batch["state"] = state
	if err := s.db.Commit(batch); err != nil {
		return err
	}
	s.mu.Lock()
	s.state = state
	s.mu.Unlock()
	return nil
}

// Height is the height of the last block, 0 if there is none.
func (s *Store) Height() uint64 {
	if state := s.State(); state != nil {
		return state.Height
	}
	return 0
}

func blockKey(height uint64) string { return fmt.Sprintf("block/%d", height) }

// Block returns the block at a height.
func (s *Store) Block(height uint64) (*ledger.Block, error) {
	block := &ledger.Block{}
	if !s.db.Get(blockKey(height), block) {
		return nil, fmt.Errorf("load block header: %w", ErrNotFound)
	}
	return block, nil
}

// Append stores a block and the state after it, and removes its transactions from the queue.
func (s *Store) Append(block *ledger.Block, state *ledger.State, queued []string) error {
	batch := kvdb.Batch{blockKey(block.Height): block, "pending": nil}
	for _, key := range queued {
		batch[key] = nil
	}
	return s.commit(state, batch)
}

// Counter returns a number, and whether it was ever set.
func (s *Store) Counter(name string) (uint64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	number, isSet := s.counters[name]
	return number, isSet
}

// Raise increases a counter to number. A counter never decreases.
func (s *Store) Raise(name string, number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number > s.counters[name] {
		s.counters[name] = number
	}
}

// Forget removes a counter.
func (s *Store) Forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.counters, name)
}

// Pending is a block in progress, and the keys of the queued transactions that it consumes.
type Pending struct {
	Block  *ledger.Block
	Queued []string
}

// Pending returns the block in progress, or nil if there is none.
func (s *Store) Pending() *Pending {
	var pending *Pending
	s.db.Get("pending", &pending)
	return pending
}

// SetPending stores the block in progress.
func (s *Store) SetPending(pending *Pending) error {
	return s.db.Commit(kvdb.Batch{"pending": pending})
}

// Enqueue adds transactions to the queue for future blocks.
func (s *Store) Enqueue(time int64, txs [][]byte) error {
	batch := kvdb.Batch{}
	for i, tx := range txs {
		batch[fmt.Sprintf("queue/%020d-%06d", time, i)] = tx
	}
	return s.db.Commit(batch)
}

// Queue returns the keys and contents of at most limit queued transactions, the oldest first.
func (s *Store) Queue(limit int) (keys []string, txs [][]byte) {
	for _, entry := range s.db.Scan("queue/") {
		var tx []byte
		if len(keys) == limit || json.Unmarshal(entry.Value, &tx) != nil {
			break
		}
		keys, txs = append(keys, entry.Key), append(txs, tx)
	}
	return keys, txs
}
