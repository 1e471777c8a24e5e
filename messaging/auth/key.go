// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/quorate/quorate/messaging"
)

// Size limits of the key file, in bytes. They match corosync-keygen.
const (
	MinKey     = 128
	MaxKey     = 4096
	DefaultKey = 256
)

// ErrKey indicates that a key cannot be used.
var ErrKey = errors.New("auth: unusable key")

// BootLen is the length of a boot id, in bytes.
const BootLen = 16

// A BootID is a random value that a node's daemon chooses each time it starts.
type BootID [BootLen]byte

// A Key is the key material derived from the cluster's secret.
type Key struct {
	root    []byte
	cluster uint64
}

// LoadKey reads the key file. It must be a regular file of a valid length, owned by
// root or the current user, and inaccessible to all other users.
func LoadKey(path, clusterName string) (Key, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return Key{}, fmt.Errorf("%w: %w (create a key with corosync-keygen and copy it to every node)", ErrKey, err)
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return Key{}, fmt.Errorf("%w: %w", ErrKey, err)
	}
	if !st.Mode().IsRegular() {
		return Key{}, fmt.Errorf("%w: %s is not a regular file", ErrKey, path)
	}
	if m := st.Mode().Perm(); m != 0o400 && m != 0o600 {
		return Key{}, fmt.Errorf("%w: %s has mode %04o, but other users must not be able to read it; run chmod 0400 %s",
			ErrKey, path, m, path)
	}
	if sys, ok := st.Sys().(*syscall.Stat_t); ok && sys.Uid != 0 && int(sys.Uid) != os.Geteuid() {
		return Key{}, fmt.Errorf("%w: %s belongs to uid %d: it must belong to root; run chown root %s", ErrKey, path, sys.Uid, path)
	}
	secret, err := io.ReadAll(io.LimitReader(f, MaxKey+1))
	if err != nil {
		return Key{}, fmt.Errorf("%w: read %s: %w", ErrKey, path, err)
	}
	k, err := NewKey(secret, clusterName)
	clear(secret)
	if err != nil {
		return Key{}, fmt.Errorf("%w (file %s)", err, path)
	}
	return k, nil
}

// NewKey derives a key from a secret and the cluster name. Because the name is included,
// two clusters that accidentally share a key file still reject each other's packets.
func NewKey(secret []byte, clusterName string) (Key, error) {
	if len(secret) < MinKey || len(secret) > MaxKey {
		return Key{}, fmt.Errorf("%w: the key has %d bytes, but must have %d to %d; create a key with corosync-keygen",
			ErrKey, len(secret), MinKey, MaxKey)
	}
	root, err := hkdf.Extract(sha256.New, secret, []byte("quorate ring 1|"+clusterName))
	if err != nil {
		return Key{}, fmt.Errorf("%w: %w", ErrKey, err)
	}
	id, err := hkdf.Expand(sha256.New, root, "cluster id", 8)
	if err != nil {
		return Key{}, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return Key{root: root, cluster: binary.LittleEndian.Uint64(id)}, nil
}

// ID returns the number that identifies the key in packet headers. It reveals nothing
// else about the key.
func (k Key) ID() uint64 { return k.cluster }

func (k Key) clone() Key { return Key{root: bytes.Clone(k.root), cluster: k.cluster} }

// deriveSessionKey derives the AES key for one sender, one boot ID and one epoch of the packet
// counter.
func (k Key) deriveSessionKey(from messaging.NodeID, boot BootID, epoch uint32) ([]byte, error) {
	info := make([]byte, 0, 32+BootLen)
	info = append(info, "packet"...)
	info = binary.LittleEndian.AppendUint32(info, uint32(from))
	info = append(info, boot[:]...)
	info = binary.LittleEndian.AppendUint32(info, epoch)
	return hkdf.Expand(sha256.New, k.root, string(info), 32)
}
