// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package release lets a copy of the binary imitate another release of ev-node. A marker at the end of the file selects
// it, so the behaviour follows the file through an upgrade and back.
package release

import (
	"bytes"
	"io"
	"os"
	"strings"
	"sync"
)

// Name identifies an imitated release.
type Name string

const (
	// Quiet produces a leader's first block at once, and opens a WebSocket to a DA address with a user name.
	Quiet Name = "quiet"
	// Encoded begins each Raft entry with a field that other releases ignore.
	Encoded Name = "encoded"
	// Renamed renames the Raft log at its first start.
	Renamed Name = "renamed"
	// StateRoot computes another state root for every block that it executes.
	StateRoot Name = "state-root"
)

const (
	tailBytes  = 64
	untestable = "-untestable"
)

var selected = sync.OnceValue(func() Name {
	file, err := os.Open("/proc/self/exe") // the path may have a new binary by now
	if err != nil {
		return ""
	}
	defer file.Close()
	if _, err := file.Seek(-tailBytes, io.SeekEnd); err != nil {
		return ""
	}
	tail, _ := io.ReadAll(file)
	_, marked, _ := bytes.Cut(tail, []byte("\nstandin-release="))
	name, _, _ := bytes.Cut(marked, []byte("\n"))
	return Name(name)
})

// Is reports whether this process imitates the release.
func Is(name Name) bool { return selected() == name || selected() == name+untestable }

// CheckHost fails in the binary test's sandbox if this copy imitates an application that needs the host's data.
func CheckHost() error {
	if !strings.HasSuffix(string(selected()), untestable) {
		return nil
	}
	_, err := os.Stat("/var/lib")
	return err
}
