// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"os"
	"path/filepath"
	"testing"
)

// This test checks that a store creates a new change log after its directory has been removed. Without a change
// log, the history of changes would stay empty, and damage to cib.xml would lose the latest change. The subtest
// "control" runs the same steps without removing the directory.
func TestLoggingResumesAfterDirectoryWasRemoved(t *testing.T) {
	for title, removed := range map[string]bool{"control": false, "removed": true} {
		t.Run(title, func(t *testing.T) {
			s, v := open(t, filepath.Join(t.TempDir(), "cib")), growingVersions(6)
			add(t, s, v[0])
			add(t, s, v[1])
			if removed {
				if err := os.RemoveAll(s.dir); err != nil {
					t.Fatal(err)
				}
			}
			for _, root := range v[2:] {
				add(t, s, root)
			}
			if parts, _ := listParts(s.dir); len(parts) == 0 {
				t.Error("four further changes have not created a change log")
			}
			if err := s.Settle(); err != nil {
				t.Fatal(err)
			}
			if err := os.Truncate(s.path(), 100); err != nil {
				t.Fatal(err)
			}
			if root, _ := open(t, s.dir).Load(); epoch(t, root) != 6 {
				t.Errorf("after damage to cib.xml, the epoch is %d, want 6", epoch(t, root))
			}
		})
	}
}
