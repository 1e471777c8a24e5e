// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"path/filepath"
	"sync"

	sdunit "github.com/coreos/go-systemd/v22/unit"
)

// systemd shows every mounted file system as a mount unit, whoever has mounted it. A mount that belongs to a resource of
// another agent class therefore looks the same as a part that has lost its unit file.

// A mountStore records which mount units belong to active resources of other classes, in memory and on disk.
type mountStore struct {
	dir     string // "" if the records are not saved
	mu      sync.Mutex
	records map[string]bool // guarded by mu
}

func (s *mountStore) contains(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	isManaged := s.records[name]
	if !isManaged {
		loadRecord(s.dir, name, &isManaged)
	}
	return isManaged
}

func (s *mountStore) set(name string, isManaged bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !isManaged:
		delete(s.records, name)
		removeRecord(s.dir, name)
	case !s.records[name]:
		s.records[name] = true
		saveRecord(s.dir, name, true)
	}
}

// SetMountManaged records whether the file system at a mount point is an active resource of another agent class. The
// Class does not unmount such a file system on behalf of a unit that it was formerly a part of.
func (c *Class) SetMountManaged(mountPoint string, isManaged bool) {
	if filepath.IsAbs(mountPoint) {
		c.mounts.set(sdunit.UnitNamePathEscape(filepath.Clean(mountPoint))+".mount", isManaged)
	}
}
