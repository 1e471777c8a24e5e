// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/atomicfile"
)

// MaxDiscarded is the number of discarded documents that a node keeps.
const MaxDiscarded = 20

const (
	discardedDir  = "discarded"
	discardedName = "%d-%d.%d.%s" // number, admin_epoch, epoch, state
	stateOpen     = "xml"
	stateClosed   = "closed.xml"
)

// Discarded describes a document that was saved because its changes were lost when
// partitions merged.
type Discarded struct {
	Number            int
	AdminEpoch, Epoch uint64
	Saved             time.Time
	// Closed is set once an administrator has restored or dismissed the document.
	Closed bool
	Path   string
}

func (d Discarded) name(state string) string {
	return fmt.Sprintf(discardedName, d.Number, d.AdminEpoch, d.Epoch, state)
}

// Discard durably saves a document whose changes were lost in a merge of partitions. The file has the same
// permissions and the same kind of digest as cib.xml. If the directory then holds more than [MaxDiscarded]
// discarded documents, Discard removes one. It chooses the oldest document that is marked [Discarded.Closed], or
// the oldest of all if none is marked.
func (s *Store) Discard(root *etree.Element) (Discarded, error) {
	dir := filepath.Join(s.dir, discardedDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return Discarded{}, fmt.Errorf("disk: save discarded CIB: %w", err)
	}
	older, err := ListDiscarded(s.dir)
	if err != nil {
		return Discarded{}, err
	}
	d := Discarded{Number: 1}
	if len(older) > 0 {
		d.Number = older[len(older)-1].Number + 1
	}
	d.AdminEpoch, d.Epoch, _ = document.Versions(root)
	d.Path = filepath.Join(dir, d.name(stateOpen))
	if err := errors.Join(atomicfile.WriteFile(d.Path, Encode(root), 0o600), atomicfile.SyncDir(s.dir)); err != nil {
		return Discarded{}, fmt.Errorf("disk: save discarded CIB: %w", err)
	}
	for len(older) >= MaxDiscarded {
		i := max(0, slices.IndexFunc(older, func(d Discarded) bool { return d.Closed }))
		_ = os.Remove(older[i].Path) // on failure, the next call tries again
		older = slices.Delete(older, i, i+1)
	}
	return d, nil
}

// ListDiscarded returns the discarded documents in a CIB directory, oldest first.
func ListDiscarded(cibDir string) ([]Discarded, error) {
	dir := filepath.Join(cibDir, discardedDir)
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("disk: list discarded CIBs: %w", err)
	}
	var list []Discarded
	for _, e := range entries {
		d := Discarded{Path: filepath.Join(dir, e.Name())}
		var state string
		_, err := fmt.Sscanf(e.Name(), discardedName, &d.Number, &d.AdminEpoch, &d.Epoch, &state)
		if err != nil || state != stateOpen && state != stateClosed {
			continue
		}
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		d.Saved, d.Closed = info.ModTime(), state == stateClosed
		list = append(list, d)
	}
	slices.SortFunc(list, func(a, b Discarded) int { return cmp.Compare(a.Number, b.Number) })
	return list, nil
}

// Close marks the discarded document as handled by an administrator. The file is kept.
func (d Discarded) Close() error {
	if err := os.Rename(d.Path, filepath.Join(filepath.Dir(d.Path), d.name(stateClosed))); err != nil {
		return fmt.Errorf("disk: mark the discarded CIB as handled: %w", err)
	}
	return nil
}
