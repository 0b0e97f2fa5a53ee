// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package kvdb is a small key-value database in one file, to which every change is appended as JSON. It shares those
// properties of ev-node's database that a copy depends on: only one process can open it, the file is large and sparse
// while it is open, commits survive a crash of the process, and a truncated file opens with its complete batches.
package kvdb

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"sync"
	"syscall"
)

// openSize is the apparent size of the file while it is open.
const openSize = 2<<30 - 2

// Batch is a set of changes that are committed together: keys with their new values, or nil to delete a key.
type Batch map[string]any

// DB is an open database. It is safe for concurrent use.
type DB struct {
	mu   sync.RWMutex
	file *os.File
	end  int64
	data map[string]json.RawMessage
}

// Open opens or creates the database in dir. It fails if another process has it open.
func Open(dir string) (*DB, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("failed to create database directory %s: %w", dir, err)
	}
	file, err := os.OpenFile(filepath.Join(dir, "000001.vlog"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("failed to open database: %w", err)
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, fmt.Errorf("Cannot acquire directory lock on %q.  Another process is using this database. error: %v", dir, err)
	}
	db := &DB{file: file, data: map[string]json.RawMessage{}}
	for batches := json.NewDecoder(file); ; db.end = batches.InputOffset() {
		var changes map[string]json.RawMessage
		if batches.Decode(&changes) != nil {
			break // end of file, or an incomplete batch
		}
		db.apply(changes)
	}
	// Everything after the last complete batch must read as zeros.
	if err := file.Truncate(db.end); err != nil {
		return nil, err
	}
	return db, file.Truncate(openSize)
}

func (db *DB) apply(changes map[string]json.RawMessage) {
	for key, value := range changes {
		if string(value) == "null" {
			delete(db.data, key)
		} else {
			db.data[key] = value
		}
	}
}

// Commit writes a batch in a single write, and applies it.
func (db *DB) Commit(batch Batch) error {
	raw, err := json.Marshal(batch)
	if err != nil {
		return err
	}
	var changes map[string]json.RawMessage
	if err := json.Unmarshal(raw, &changes); err != nil {
		return err
	}
	db.mu.Lock()
	defer db.mu.Unlock()
	if _, err := db.file.WriteAt(raw, db.end); err != nil {
		return err
	}
	db.end += int64(len(raw))
	db.apply(changes)
	return nil
}

// Close shrinks the file to its content. A process that exits without Close leaves it large, but loses nothing.
func (db *DB) Close() error {
	db.mu.Lock()
	defer db.mu.Unlock()
	if err := db.file.Truncate(db.end); err != nil {
		return err
	}
	if err := db.file.Sync(); err != nil {
		return err
	}
	return db.file.Close()
}

// Get reads a value, and reports whether it exists.
func (db *DB) Get(key string, into any) bool {
	db.mu.RLock()
	defer db.mu.RUnlock()
	value, exists := db.data[key]
	return exists && json.Unmarshal(value, into) == nil
}

// Entry is a key with its value in JSON.
type Entry struct {
	Key   string
	Value json.RawMessage
}

// Scan returns all entries whose key starts with prefix, sorted by key.
func (db *DB) Scan(prefix string) []Entry {
	db.mu.RLock()
	defer db.mu.RUnlock()
	var entries []Entry
	for key, value := range db.data {
		if strings.HasPrefix(key, prefix) {
			entries = append(entries, Entry{key, value})
		}
	}
	sort.Slice(entries, func(i, j int) bool { return entries[i].Key < entries[j].Key })
	return entries
}
