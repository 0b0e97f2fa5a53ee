// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package genesis holds the parameters that all nodes of a chain share from its start.
package genesis

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Genesis is the content of genesis.json.
type Genesis struct {
	ChainID                string    `json:"chain_id"`
	StartTime              time.Time `json:"start_time"`
	InitialHeight          uint64    `json:"initial_height"`
	ProposerAddress        []byte    `json:"proposer_address"`
	DAStartHeight          uint64    `json:"da_start_height"`
	DAEpochForcedInclusion uint64    `json:"da_epoch_forced_inclusion"`
}

// Path is the genesis file of a home.
func Path(home string) string { return filepath.Join(home, "config", "genesis.json") }

// Create writes a new genesis that starts now.
func Create(home, chainID string, proposer []byte) error {
	raw, err := json.MarshalIndent(Genesis{
		ChainID: chainID, StartTime: time.Now().UTC(), InitialHeight: 1, ProposerAddress: proposer, DAEpochForcedInclusion: 50,
	}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(Path(home), raw, 0o600)
}

// Load reads and checks the genesis file of a home.
func Load(home string) (*Genesis, error) {
	raw, err := os.ReadFile(Path(home))
	if err != nil {
		return nil, fmt.Errorf("failed to read genesis file: %w", err)
	}
	g := &Genesis{}
	if err := json.Unmarshal(raw, g); err != nil {
		return nil, fmt.Errorf("invalid genesis file: %w", err)
	}
	if g.ChainID == "" {
		return nil, errors.New("invalid or missing chain_id in genesis file")
	}
	if g.ProposerAddress == nil {
		return nil, errors.New("proposer_address cannot be nil")
	}
	return g, nil
}
