// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package engine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/da"
)

// A test creates this file in the node's home to freeze the DA-included height.
const freezeFile = "standin-freeze"

// include raises the DA-included height, unless it is frozen, and records the DA height of that block.
func (e *Env) include(ctx context.Context, client *da.Client, height uint64) error {
	included, _ := e.Store.Counter(chainstore.DAIncluded)
	if _, err := os.Stat(filepath.Join(e.Config.Home, freezeFile)); err == nil || height <= included {
		return nil
	}
	head, err := client.Head(ctx)
	if err != nil {
		return err
	}
	// No entry for the header: none is published, so a reader that looked for it would find the DA history lost.
	e.Store.Raise(fmt.Sprintf("rhb/%d/d", height), head)
	// The previous block keeps its entry, for a client that has just read the DA-included height.
	e.Store.Forget(fmt.Sprintf("rhb/%d/d", e.includedBefore))
	e.includedBefore = included
	e.Store.Raise(chainstore.DAIncluded, height)
	return nil
}

// Thaw ends a freeze if this process was told to read the DA layer again from the last included block or before it.
func (e *Env) Thaw() {
	included, _ := e.Store.Counter(chainstore.DAIncluded)
	position, _ := e.Store.Counter(fmt.Sprintf("rhb/%d/d", included))
	if start := e.Config.DA.StartHeight; start > 0 && start <= position {
		_ = os.Remove(filepath.Join(e.Config.Home, freezeFile)) // it rarely exists
	}
}
