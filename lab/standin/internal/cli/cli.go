// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package cli is the command line of the node.
package cli

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"evnode.dev/standin/internal/genesis"
	"evnode.dev/standin/internal/identity"
	"evnode.dev/standin/internal/node"
	"evnode.dev/standin/internal/settings"
	"evnode.dev/standin/internal/signer"
)

// Execute runs the command line and returns the exit code.
func Execute() int {
	root := &cobra.Command{Use: "evnode-standin", Short: "A node that behaves like ev-node, for rehearsals"}
	keys := &cobra.Command{Use: "keys", Short: "Take the signing key out"}
	keys.AddCommand(exportCmd())
	root.AddCommand(startCmd(), initCmd(), netInfoCmd(), keys, &cobra.Command{
		Use: "version", Short: "Show the version",
		RunE: func(*cobra.Command, []string) error { return errors.New("git SHA not set") },
	})
	if err := root.Execute(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func startCmd() *cobra.Command {
	cmd := &cobra.Command{Use: "start", Aliases: []string{"node", "run"}, Short: "Run the node"}
	cfg := settings.New(cmd)
	var options node.Options
	flags, client := cmd.Flags(), &options.EVM
	flags.StringVar(&options.KVEndpoint, "kv-endpoint", "", "host:port of the application's HTTP server")
	flags.StringVar(&client.EthURL, "evm.eth-url", "http://localhost:8545", "JSON-RPC of the execution client")
	flags.StringVar(&client.EngineURL, "evm.engine-url", "http://localhost:8551", "Engine API of the execution client")
	flags.StringVar(&client.SecretFile, "evm.jwt-secret-file", "", "secret of the Engine API; makes this an EVM chain")
	flags.StringVar(&client.GenesisHash, "evm.genesis-hash", "", "hash of the execution client's genesis block")
	flags.StringVar(&client.FeeRecipient, "evm.fee-recipient", "0x"+strings.Repeat("0", 40), "receiver of the fees")
	cmd.RunE = func(*cobra.Command, []string) error {
		if err := cfg.Load(); err != nil {
			return fmt.Errorf("failed to load node config: %w", err)
		}
		if err := cfg.Validate(); err != nil {
			return fmt.Errorf("failed to validate node config: %w", err)
		}
		if (cfg.Node.Aggregator || cfg.Node.Promotable) && cfg.DA.Address == "" {
			return errors.New("DA address is required when aggregator or promotable mode is enabled")
		}
		return node.Run(cfg, options)
	}
	return cmd
}

// netInfoCmd only validates the configuration, which is all that the collection uses it for.
func netInfoCmd() *cobra.Command {
	cmd := &cobra.Command{Use: "net-info", Short: "Check the configuration"}
	cfg := settings.New(cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		if err := cfg.Load(); err != nil {
			return fmt.Errorf("failed to load node config: %w", err)
		}
		if err := cfg.Validate(); err != nil {
			return fmt.Errorf("failed to validate node config: %w", err)
		}
		return errors.New("no RPC address to query")
	}
	return cmd
}

func initCmd() *cobra.Command {
	cmd := &cobra.Command{Use: "init", Short: "Write the files of a new home"}
	cfg := settings.New(cmd)
	chainID := cmd.Flags().String("chain_id", "ev-test", "name of the chain")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		_ = cfg.Load() // an unreadable file is rewritten
		if !cmd.Flags().Changed("evnode.node.aggregator") {
			cfg.Node.Aggregator = false // regardless of the file
		}
		cfg.Node.BlockTime = 100 * time.Millisecond
		if err := cfg.Validate(); err != nil {
			return fmt.Errorf("error validating config: %w", err)
		}
		proposer, err := initSigner(cfg)
		if err != nil {
			return err
		}
		if err := cfg.Save(); err != nil {
			return fmt.Errorf("error writing evnode.yml file: %w", err)
		}
		if err := identity.Create(cfg.ConfigDir()); err != nil {
			return fmt.Errorf("failed to create node key: %w", err)
		}
		path := genesis.Path(cfg.Home)
		if _, err := os.Stat(path); err != nil {
			if err := genesis.Create(cfg.Home, *chainID, proposer); err != nil {
				return fmt.Errorf("error initializing genesis file: %w", err)
			}
		} else if _, err := genesis.Load(cfg.Home); err != nil {
			return fmt.Errorf("error loading existing genesis file: %w", err)
		} else {
			cmd.Printf("Genesis file already exists at %s, skipping creation.\n", path)
		}
		cmd.Printf("Successfully initialized config file at %s\n", cfg.Path())
		return nil
	}
	return cmd
}

// initSigner creates the signer of an aggregator, and returns its address.
func initSigner(cfg *settings.Config) ([]byte, error) {
	phrase := ""
	if cfg.PassphraseFile != "" {
		var err error
		if phrase, err = signer.ReadPassphrase(cfg.PassphraseFile); err != nil {
			return nil, err
		}
	}
	if !cfg.Node.Aggregator {
		return nil, nil
	}
	cfg.Signer.Path = cfg.ConfigDir()
	key, err := signer.OpenOrCreate(cfg.Signer.Path, phrase)
	if err != nil {
		return nil, fmt.Errorf("failed to initialize signer via factory: %w", err)
	}
	return signer.AddressOf(key), nil
}

func exportCmd() *cobra.Command {
	cmd := &cobra.Command{Use: "export", Short: "Print the private key as plain text"}
	cfg := settings.New(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := cfg.Load(); err != nil {
			return fmt.Errorf("failed to load node config: %w", err)
		}
		if cfg.PassphraseFile == "" {
			return fmt.Errorf("passphrase file is required. Please provide it using the --%s flag", settings.FlagPassphraseFile)
		}
		phrase, err := signer.ReadPassphrase(cfg.PassphraseFile)
		if err != nil {
			return err
		}
		key, err := signer.Open(cfg.ConfigDir(), phrase)
		if err != nil {
			return fmt.Errorf("failed to export private key: %w", err)
		}
		cmd.Println(hex.EncodeToString(key))
		return nil
	}
	return cmd
}
