// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package node runs a node process, from opening its files to a clean shutdown.
package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"evnode.dev/standin/internal/app"
	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/engine"
	"evnode.dev/standin/internal/evm"
	"evnode.dev/standin/internal/genesis"
	"evnode.dev/standin/internal/identity"
	"evnode.dev/standin/internal/p2p"
	"evnode.dev/standin/internal/raftnode"
	"evnode.dev/standin/internal/release"
	"evnode.dev/standin/internal/settings"
	"evnode.dev/standin/internal/signer"
)

const (
	resignTime = 3 * time.Second
	stopTime   = 10 * time.Second
)

// newLogger logs to stderr in the configured format; an unknown level counts as info.
func newLogger(cfg *settings.Config) zerolog.Logger {
	log := zerolog.New(os.Stderr)
	if cfg.Log.Format != "json" {
		log = zerolog.New(zerolog.ConsoleWriter{Out: os.Stderr})
	}
	level, err := zerolog.ParseLevel(cfg.Log.Level)
	if err != nil {
		level = zerolog.InfoLevel
	}
	return log.Level(level).With().Timestamp().Logger()
}

// Options are the application's flags: those of the key-value application, or those of an execution client if a secret
// file is set.
type Options struct {
	KVEndpoint string
	EVM        evm.Settings
}

func openExecutor(cfg *settings.Config, options Options, log zerolog.Logger) (engine.Executor, error) {
	if options.EVM.SecretFile != "" {
		return evm.Open(options.EVM, log)
	}
	application, err := app.Open(filepath.Join(cfg.DataDir(), "executor"))
	if err != nil || options.KVEndpoint == "" {
		return application, err
	}
	if err := application.Serve(options.KVEndpoint); err != nil {
		return nil, fmt.Errorf("failed to start KV executor HTTP server: %w", err)
	}
	return application, nil
}

// Run opens all resources, and runs until a signal or a failure stops it.
func Run(cfg *settings.Config, options Options) error {
	if err := release.CheckHost(); err != nil {
		return err
	}
	log := newLogger(cfg)
	executor, err := openExecutor(cfg, options, log)
	if err != nil {
		return err
	}
	id, err := identity.Load(cfg.ConfigDir())
	if err != nil {
		return err
	}
	store, err := chainstore.Open(filepath.Join(cfg.DataDir(), "standin"))
	if err != nil {
		return err
	}
	gen, err := genesis.Load(cfg.Home)
	if err != nil {
		return fmt.Errorf("failed to load genesis: %w", err)
	}
	n := &process{log: log, peerID: id}
	n.env = &engine.Env{Config: cfg, Genesis: gen, Store: store, App: executor, Log: log}
	n.env.Thaw()
	if cfg.Node.Aggregator || cfg.Node.Promotable {
		if err := n.openSigner(); err != nil {
			return err
		}
	}
	if err := n.openRaft(); err != nil {
		return fmt.Errorf("failed to create node: %w", err)
	}
	return n.supervise()
}

type process struct {
	env    *engine.Env
	log    zerolog.Logger
	peerID string
}

func (n *process) openSigner() error {
	cfg := n.env.Config
	if cfg.Signer.Type != "file" {
		return fmt.Errorf("initialize signer via factory: signer type %q is not available in this binary", cfg.Signer.Type)
	}
	if cfg.PassphraseFile == "" {
		return errors.New("passphrase file must be provided via --" + settings.FlagPassphraseFile)
	}
	phrase, err := signer.ReadPassphrase(cfg.PassphraseFile)
	if err != nil {
		return err
	}
	if n.env.Signer, err = signer.Open(cfg.Signer.Path, phrase); err != nil {
		return fmt.Errorf("initialize signer via factory: %w", err)
	}
	return nil
}

// openRaft opens the Raft member if Raft is enabled. Its listener responds from now on.
func (n *process) openRaft() (err error) {
	cfg := n.env.Config
	if !cfg.Raft.Enable {
		return nil
	}
	if !cfg.Node.Aggregator {
		return errors.New("raft config must be used in sequencer setup only")
	}
	if n.env.Raft, err = raftnode.Open(cfg, n.log); err != nil {
		return fmt.Errorf("failed to initialize raft node: create raft node: %w", err)
	}
	return nil
}

// work produces or follows, as elections or the configuration decide.
func (n *process) work(ctx context.Context) error {
	newLeader := func() raftnode.Role { return engine.NewLeader(n.env) }
	newFollower := func() raftnode.Role { return engine.NewFollower(n.env) }
	switch {
	case n.env.Raft != nil:
		return raftnode.NewElector(n.log, n.env.Raft, newLeader, newFollower).Run(ctx)
	case n.env.Config.Node.Aggregator:
		return newLeader().Run(ctx)
	}
	return newFollower().Run(ctx)
}

// run works until ctx is cancelled or the work fails, then stops everything in order. The store is closed last.
func (n *process) run(ctx context.Context) (err error) {
	cfg := n.env.Config
	n.env.Host, err = p2p.Start(cfg.P2P.ListenAddress, cfg.P2P.Peers, n.env.Genesis.ChainID, n.peerID, n.log)
	if err != nil {
		return fmt.Errorf("start p2p: %w", err)
	}
	if n.env.Raft != nil {
		if err := n.env.Raft.Start(); err != nil {
			return fmt.Errorf("error while starting leader election: %w", err)
		}
	}
	failure := n.work(ctx)
	if errors.Is(failure, context.Canceled) {
		failure = nil
	}
	n.log.Info().Msg("halting full node and its sub services...")
	var stopping error
	if n.env.Raft != nil {
		stopping = n.env.Raft.Stop()
	}
	stopping = errors.Join(stopping, n.env.Store.Close())
	if stopping != nil {
		n.log.Error().Err(stopping).Msg("error during shutdown")
	} else {
		n.log.Info().Msg("full node halted successfully")
	}
	return errors.Join(failure, stopping)
}

// supervise runs the node and handles signals: it first transfers the leadership, then stops the node.
func (n *process) supervise() error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	// Install the handler first, because a client may stop the node as soon as its RPC responds.
	quit := make(chan os.Signal, 1)
	signal.Notify(quit, os.Interrupt, syscall.SIGTERM)
	ended := make(chan error, 1)
	go func() { ended <- n.run(ctx) }()
	select {
	case err := <-ended:
		return err
	case <-quit:
	}
	n.log.Info().Msg("shutting down node...")
	limit, done := context.WithTimeout(context.Background(), resignTime)
	defer done()
	if err := n.env.Raft.Resign(limit); err != nil {
		n.log.Warn().Err(err).Msg("leadership resign on shutdown failed")
	}
	cancel()
	select {
	case err := <-ended:
		return err
	case <-time.After(stopTime):
		return errors.New("shutdown timeout exceeded")
	}
}
