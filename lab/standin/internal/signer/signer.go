// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package signer holds the key that signs blocks, encrypted at rest with a passphrase.
package signer

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/argon2"
)

const fileName = "signer.json"

type sealed struct {
	Private []byte `json:"priv_key_encrypted"`
	Nonce   []byte `json:"nonce"`
	Public  []byte `json:"pub_key"`
	Salt    []byte `json:"salt"`
}

// Address is the SHA-256 of a raw public key, which a genesis calls the proposer address.
func Address(public ed25519.PublicKey) []byte {
	sum := sha256.Sum256(public)
	return sum[:]
}

// AddressOf is the address of a private key.
func AddressOf(key ed25519.PrivateKey) []byte { return Address(key.Public().(ed25519.PublicKey)) }

// ReadPassphrase reads a passphrase file and trims whitespace. An empty passphrase is an error.
func ReadPassphrase(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("failed to read passphrase from file '%s': %w", path, err)
	}
	phrase := strings.TrimSpace(string(raw))
	if phrase == "" {
		return "", fmt.Errorf("passphrase file '%s' is empty", path)
	}
	return phrase, nil
}

// Open decrypts the key in dir. A relative path starts at the working directory of the process.
func Open(dir, passphrase string) (ed25519.PrivateKey, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, fileName)
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("key file not found at %s: %w", path, err)
	}
	var file sealed
	if err := json.Unmarshal(raw, &file); err != nil {
		return nil, fmt.Errorf("failed to unmarshal key data: %w", err)
	}
	aead, err := box(passphrase, file.Salt)
	if err != nil {
		return nil, err
	}
	key, err := aead.Open(nil, file.Nonce, file.Private, nil)
	if err != nil {
		return nil, errors.New("failed to decrypt private key (wrong passphrase?)")
	}
	return key, nil
}

// OpenOrCreate is like Open, but creates the key if it is missing.
func OpenOrCreate(dir, passphrase string) (ed25519.PrivateKey, error) {
	if passphrase == "" {
		return nil, errors.New("passphrase is required when using local file signer")
	}
	path := filepath.Join(dir, fileName)
	if _, err := os.Stat(path); err == nil {
		return Open(dir, passphrase)
	}
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt, nonce := make([]byte, 16), make([]byte, 12)
	_, _ = rand.Read(salt)
	_, _ = rand.Read(nonce)
	aead, err := box(passphrase, salt)
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(sealed{Private: aead.Seal(nil, nonce, key, nil), Nonce: nonce, Public: public, Salt: salt})
	if err != nil {
		return nil, err
	}
	return key, os.WriteFile(path, raw, 0o600)
}

func box(passphrase string, salt []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(argon2.IDKey([]byte(passphrase), salt, 3, 32*1024, 4, 32))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
