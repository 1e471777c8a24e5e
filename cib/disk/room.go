// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ErrReadOnly means that the file system of the CIB directory is read-only.
var ErrReadOnly = errors.New("disk: the CIB directory is read-only")

// Room checks whether a document of n bytes can be stored. If not, it returns the same error that saving the document
// would return. If the CIB directory is missing, Room recreates it.
func (s *Store) Room(n int) error {
	var st unix.Statfs_t
	inside := s.dir + "/." // makes statfs fail if the path is not a directory
	err := s.statfs(inside, &st)
	if errors.Is(err, unix.ENOENT) {
		if err := os.MkdirAll(s.dir, 0o750); err != nil {
			return fmt.Errorf("disk: recreate missing CIB directory: %w", err)
		}
		err = s.statfs(inside, &st)
	}
	if err != nil {
		return fmt.Errorf("disk: CIB directory %s is not usable: %w", s.dir, err)
	}
	if st.Flags&unix.ST_RDONLY != 0 {
		return fmt.Errorf("%w: %s", ErrReadOnly, s.dir)
	}
	free := st.Bavail
	if os.Geteuid() == 0 {
		free = st.Bfree
	}
	if free*uint64(st.Bsize) < uint64(n+reserve) || (st.Files > 0 && st.Ffree == 0) { //nolint:gosec // sizes are not negative
		return fmt.Errorf("%w in %s: free some space and try again", ErrFull, s.dir)
	}
	return nil
}

// maxRemoved is the maximum number of files that one call of MakeRoom removes.
const maxRemoved = 1000

// MakeRoom removes the oldest scheduler inputs (pe-*) from the given directory until a
// document of n bytes can be stored. It returns the number of files removed.
func (s *Store) MakeRoom(n int, inputs string) int {
	entries, err := os.ReadDir(inputs)
	if err != nil {
		return 0
	}
	type old struct {
		name string
		time int64
	}
	var files []old
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), "pe-") || strings.HasSuffix(e.Name(), ".last") {
			continue
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			files = append(files, old{e.Name(), info.ModTime().UnixNano()})
		}
	}
	slices.SortFunc(files, func(a, b old) int { return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.name, b.name)) })
	removed := 0
	for _, f := range files[:min(len(files), maxRemoved)] {
		if !errors.Is(s.Room(n), ErrFull) {
			break
		}
		if os.Remove(filepath.Join(inputs, f.name)) == nil {
			removed++
		}
	}
	return removed
}
