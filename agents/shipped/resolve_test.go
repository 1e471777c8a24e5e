// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMountPointResolutionFollowsSymlinks(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir+"/a/b", 0o755); err != nil {
		t.Fatal(err)
	}
	for link, target := range map[string]string{"absolute": dir + "/a", "relative": "a/b", "chain": "relative", "loop": "loop"} {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]string{
		"/a//./b": "/a/b", "/absolute/b": "/a/b", "/chain": "/a/b", "/relative/..": "/a", "/chain/new/dir": "/a/b/new/dir", "/loop": "/loop",
	} {
		if got, err := resolveMountPoint(dir + path); got != dir+want || err != nil {
			t.Errorf("%s resolves to %s (error %v), want %s", dir+path, got, err, dir+want)
		}
	}
}
