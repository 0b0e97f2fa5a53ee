// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package goethkzg replaces the library with which geth verifies blobs. The lab sends none, and loading the trusted
// setup takes more than two seconds of CPU time at each start of geth.
package goethkzg

import "errors"

// Sizes from EIP-4844 and EIP-7594.
const (
	CellsPerExtBlob = 128
	BytesPerCell    = 2048
	bytesPerBlob    = 4096 * 32
)

type (
	Scalar        [32]byte
	KZGCommitment [48]byte
	KZGProof      [48]byte
	Blob          [bytesPerBlob]byte
	Cell          [BytesPerCell]byte
)

// JSONTrustedSetup ignores the contents of the file.
type JSONTrustedSetup struct{}

// Context rejects every blob.
type Context struct{}

var errNoBlobs = errors.New("the lab's geth takes no blobs")

func NewContext4096(*JSONTrustedSetup) (*Context, error) { return &Context{}, nil }

func (*Context) BlobToKZGCommitment(*Blob, int) (KZGCommitment, error) {
	return KZGCommitment{}, errNoBlobs
}

func (*Context) ComputeKZGProof(*Blob, Scalar, int) (KZGProof, Scalar, error) {
	return KZGProof{}, Scalar{}, errNoBlobs
}

func (*Context) ComputeBlobKZGProof(*Blob, KZGCommitment, int) (KZGProof, error) {
	return KZGProof{}, errNoBlobs
}

func (*Context) VerifyKZGProof(KZGCommitment, Scalar, Scalar, KZGProof) error { return errNoBlobs }

func (*Context) VerifyBlobKZGProof(*Blob, KZGCommitment, KZGProof) error { return errNoBlobs }

func (*Context) ComputeCells(*Blob, int) ([CellsPerExtBlob]*Cell, error) {
	return [CellsPerExtBlob]*Cell{}, errNoBlobs
}

func (*Context) ComputeCellsAndKZGProofs(*Blob, int) ([CellsPerExtBlob]*Cell, [CellsPerExtBlob]KZGProof, error) {
	return [CellsPerExtBlob]*Cell{}, [CellsPerExtBlob]KZGProof{}, errNoBlobs
}

func (*Context) RecoverCells([]uint64, []*Cell, int) ([CellsPerExtBlob]*Cell, error) {
	return [CellsPerExtBlob]*Cell{}, errNoBlobs
}

func (*Context) VerifyCellKZGProofBatch([]KZGCommitment, []uint64, []*Cell, []KZGProof) error {
	return errNoBlobs
}
