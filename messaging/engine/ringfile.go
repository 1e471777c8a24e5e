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

// A RingFile is the ring sequence number in a file, as corosync keeps it:
// `ringid_<node>` with eight bytes.
type RingFile struct {
	path string
	wall func() time.Time
}

// NewRingFile names the file of a node in the state folder. wall is asked only
// where the file is lost.
func NewRingFile(dir string, self messaging.NodeID, wall func() time.Time) *RingFile {
	return &RingFile{path: filepath.Join(dir, fmt.Sprintf("ringid_%d", self)), wall: wall}
}

// Load reads the number. Where it is lost it is made from the calendar, which only
// grows: a ring id must never be used twice. Nothing tells a node that is new from
// one whose disk was replaced, so a new one counts from there, too.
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
		return 0, fmt.Errorf("engine: make the state folder: %w", err)
	}
	return uint64(max(f.wall().Unix(), 0)) << 8, nil
}

// Save replaces the file; the number is durable when it returns.
func (f *RingFile) Save(seq uint64) error {
	// Purging what is left of the corosync package deletes the folder under a running node.
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return fmt.Errorf("engine: save the ring id: %w", err)
	}
	if err := atomicfile.WriteFile(f.path, binary.LittleEndian.AppendUint64(nil, seq), 0o600); err != nil {
		return fmt.Errorf("engine: save the ring id: %w", err)
	}
	return nil
}
