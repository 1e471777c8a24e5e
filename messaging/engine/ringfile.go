// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// A RingFile stores the ring sequence number in corosync's format: eight bytes in the file
// ringid_<node>.
type RingFile struct {
	path string
	wall func() time.Time
}

// NewRingFile returns the store for a node's ring number, which is a file in the state
// directory. The wall function supplies the current time, and is called only if the file
// is missing or damaged.
func NewRingFile(dir string, self messaging.NodeID, wall func() time.Time) *RingFile {
	return &RingFile{path: filepath.Join(dir, fmt.Sprintf("ringid_%d", self)), wall: wall}
}

// Load reads the ring sequence number. If the file is missing or damaged, Load derives a
// number from the current time, because a ring ID must never be reused. It does this on a
// new node too, because a new node cannot be distinguished from a node whose disk was
// replaced.
func (f *RingFile) Load() (uint64, error) {
	b, err := os.ReadFile(f.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("engine: read the ring id: %w", err)
	}
	if len(b) == 8 {
		if seq := binary.LittleEndian.Uint64(b); seq <= wire.MaxRingSeq {
			return seq, nil
		}
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return 0, fmt.Errorf("engine: create the state directory: %w", err)
	}
	return uint64(max(f.wall().Unix(), 0)) << 8, nil
}

// Save atomically replaces the file and syncs it.
func (f *RingFile) Save(seq uint64) error {
	// Recreate the directory if necessary. Purging the corosync package deletes it, even
	// while the node is running.
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return fmt.Errorf("engine: save the ring id: %w", err)
	}
	if err := atomicfile.WriteFile(f.path, binary.LittleEndian.AppendUint64(nil, seq), 0o600); err != nil {
		return fmt.Errorf("engine: save the ring id: %w", err)
	}
	return nil
}
