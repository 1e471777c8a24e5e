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

// Load reads the ring sequence number. If the file is missing or damaged, Load derives a number from the current time
// instead of starting at zero, because a ring ID must never be reused. Load also uses the current time on a newly
// installed node, because such a node looks the same as a node whose disk was replaced.
func (f *RingFile) Load() (uint64, error) {
	b, err := os.ReadFile(f.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("engine: cannot read the ring ID: %w", err)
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

// Save stores the number atomically and syncs it. It overwrites an existing number in place, so that
// a node with a full disk can still form rings.
func (f *RingFile) Save(seq uint64) error {
	data := binary.LittleEndian.AppendUint64(nil, seq)
	if f.overwrite(data) {
		return nil
	}
	// Recreate the directory if necessary. Purging the corosync package deletes it, even
	// while the node is running.
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return fmt.Errorf("engine: cannot save the ring ID: %w", err)
	}
	if err := atomicfile.WriteFile(f.path, data, 0o600); err != nil {
		return fmt.Errorf("engine: cannot save the ring ID: %w", err)
	}
	return nil
}

// overwrite writes the data in place, provided that the file exists and is exactly as long as the data. It reports
// whether the data has reached stable storage. A power loss cannot leave the file half written, because the data
// fits in one sector.
func (f *RingFile) overwrite(data []byte) bool {
	if info, err := os.Lstat(f.path); err != nil || !info.Mode().IsRegular() || info.Size() != int64(len(data)) {
		return false
	}
	file, err := os.OpenFile(f.path, os.O_WRONLY, 0)
	if err != nil {
		return false
	}
	_, err = file.Write(data)
	// Sync the directory too, because the process that created the file might have died before it synced the
	// directory.
	return errors.Join(err, file.Sync(), file.Close(), atomicfile.SyncDir(filepath.Dir(f.path))) == nil
}
