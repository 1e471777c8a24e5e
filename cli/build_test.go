// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"runtime/debug"
	"testing"
)

func TestTagAndCommitAreReadFromBuildInfo(t *testing.T) {
	for _, c := range []struct{ version, revision, tag, commit string }{
		{"(devel)", "", "", ""},
		{"v0.2.0", "", "v0.2.0", ""},
		{"v0.2.0-rc.1", "0123456789abcdef", "v0.2.0-rc.1", "0123456"},
		{"v0.0.0-20260102030405-0123456789ab", "", "", "0123456"},
		{"v0.2.1-0.20260102030405-0123456789ab+dirty", "0123456789abcdef", "", "0123456-dirty"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.version}}
		if c.revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: c.revision}}
		}
		if tag, commit := versionFromBuildInfo(info); tag != c.tag || commit != c.commit {
			t.Errorf("%s: tag %q, commit %q, want %q, %q", c.version, tag, commit, c.tag, c.commit)
		}
	}
}
