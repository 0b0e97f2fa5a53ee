// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package app is the application of the chain: a key-value map filled by transactions "key=value".
package app

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"

	"evnode.dev/standin/internal/kvdb"
	"evnode.dev/standin/internal/release"
)

const prefix = "kv/"

// App keeps its state in its own database. It is never closed, so its file stays large and sparse.
type App struct {
	db *kvdb.DB

	hash    []byte // of the state after the last block
	mu      sync.Mutex
	waiting [][]byte
}

type entry struct {
	Value  string
	Height uint64
}

// Open opens the application's database in dir.
func Open(dir string) (*App, error) {
	db, err := kvdb.Open(dir)
	if err != nil {
		return nil, err
	}
	a := &App{db: db}
	a.hash = a.root()
	return a, nil
}

// Init returns the hash of the state before the first block.
func (a *App) Init() ([]byte, error) { return a.hash, nil }

// root hashes every key, its value and the height at which it was written.
func (a *App) root() []byte {
	all := sha256.New()
	for _, e := range a.db.Scan(prefix) {
		fmt.Fprintf(all, "%s:%s;", e.Key, e.Value)
	}
	return all.Sum(nil)
}

// Reconcile does nothing, because the application's database is always copied together with the node's.
func (a *App) Reconcile(uint64, func(uint64) (uint64, [][]byte, error)) error { return nil }

// Filter returns the transactions that can be in the next block. This application ignores malformed ones later.
func (a *App) Filter(_ uint64, txs [][]byte) ([][]byte, error) { return txs, nil }

// Execute applies the transactions of a block and returns the new hash. Executing a block twice changes nothing.
func (a *App) Execute(height, _ uint64, txs [][]byte) ([]byte, error) {
	changes := kvdb.Batch{}
	for _, tx := range txs {
		if key, value, isValid := strings.Cut(string(tx), "="); isValid {
			changes[prefix+key] = entry{value, height}
		}
	}
	if len(changes) > 0 {
		if err := a.db.Commit(changes); err != nil {
			return nil, err
		}
		a.hash = a.root()
	}
	if release.Is(release.StateRoot) {
		changed := sha256.Sum256(a.hash)
		return changed[:], nil
	}
	return a.hash, nil
}

// Take removes and returns the pending transactions, which are only in memory.
func (a *App) Take() [][]byte {
	a.mu.Lock()
	defer a.mu.Unlock()
	txs := a.waiting
	a.waiting = nil
	return txs
}

// Serve handles the application's HTTP requests on address until the process exits.
func (a *App) Serve(address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /tx", a.accept)
	mux.HandleFunc("GET /kv", a.value)
	go func() { _ = http.Serve(listener, mux) }()
	return nil
}

func (a *App) accept(w http.ResponseWriter, r *http.Request) {
	tx, err := io.ReadAll(r.Body)
	if err != nil || len(tx) == 0 {
		http.Error(w, "Empty transaction", http.StatusBadRequest)
		return
	}
	a.mu.Lock()
	a.waiting = append(a.waiting, tx)
	a.mu.Unlock()
	w.WriteHeader(http.StatusAccepted)
}

func (a *App) value(w http.ResponseWriter, r *http.Request) {
	var found entry
	if !a.db.Get(prefix+r.URL.Query().Get("key"), &found) {
		http.Error(w, "Key not found", http.StatusNotFound)
		return
	}
	_, _ = io.WriteString(w, found.Value)
}
