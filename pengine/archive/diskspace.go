// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package archive

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// reservedSpace is the disk space that the archive leaves free, because the CIB is on the
	// same disk and must remain writable. On a small disk, the archive leaves 5% of the
	// disk free instead.
	reservedSpace = 64 << 20
	// minKeptInputs is the number of recent inputs that are never deleted to free space.
	minKeptInputs = 20
)

func freeSpace(dir string) (free, size uint64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, err
	}
	unit := uint64(st.Bsize) //nolint:gosec // a block size is never negative
	return st.Bavail * unit, st.Blocks * unit, nil
}

// makeRoom deletes the oldest inputs for as long as the disk is nearly full.
func (a *Archive) makeRoom() {
	scarce := func() bool {
		free, size, err := a.free(a.dir)
		return err == nil && free < min(reservedSpace, size/20)
	}
	if !scarce() {
		return
	}
	removed := 0
	for _, path := range a.deletableInputs() {
		if !scarce() {
			break
		}
		if err := os.Remove(path); err != nil {
			a.log.Error("cannot delete old scheduler input", "file", path, "error", err)
			return
		}
		removed++
	}
	if removed > 0 {
		a.log.Warn("deleted old scheduler inputs because the disk is nearly full", "inputs", removed, "folder", a.dir)
	}
}

// deletableInputs returns the paths of the inputs that may be deleted, oldest first.
func (a *Archive) deletableInputs() []string {
	files, err := os.ReadDir(a.dir)
	if err != nil {
		return nil
	}
	type input struct {
		path string
		at   int64
	}
	var list []input
	for _, f := range files {
		info, err := f.Info()
		if err == nil && strings.HasPrefix(f.Name(), "pe-") && strings.HasSuffix(f.Name(), ".bz2") {
			list = append(list, input{filepath.Join(a.dir, f.Name()), info.ModTime().UnixNano()})
		}
	}
	slices.SortFunc(list, func(x, y input) int { return int(x.at - y.at) })
	var paths []string
	for _, i := range list[:max(len(list)-minKeptInputs, 0)] {
		paths = append(paths, i.path)
	}
	return paths
}
