// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package ledger

import (
	"crypto/sha256"
	"encoding/binary"
)

// Hash is the block hash. As in ev-node, it is the SHA-256 of the header as a protobuf message, because the collection
// computes it from a node's RPC responses. The stand-in has no versions, so the first field is empty.
func (h *Header) Hash() []byte {
	message := []byte{1<<3 | 2, 0}
	message = appendNumber(message, 2, h.Height)
	message = appendNumber(message, 3, h.Time)
	message = appendBytes(message, 4, h.LastHeaderHash)
	message = appendBytes(message, 6, h.DataHash)
	message = appendBytes(message, 8, h.AppHash)
	message = appendBytes(message, 10, h.ProposerAddress)
	message = appendBytes(message, 12, []byte(h.ChainID))
	sum := sha256.Sum256(message)
	return sum[:]
}

func appendNumber(message []byte, field, value uint64) []byte {
	if value == 0 {
		return message
	}
	return binary.AppendUvarint(binary.AppendUvarint(message, field<<3), value)
}

func appendBytes(message []byte, field uint64, value []byte) []byte {
	if len(value) == 0 {
		return message
	}
	message = binary.AppendUvarint(binary.AppendUvarint(message, field<<3|2), uint64(len(value)))
	return append(message, value...)
}
