// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Commit is the commit that the program was built from, and Tag is the most recent release tag at
// that commit, such as v0.2.0. The Makefile sets both. If they are empty, as after go install,
// [Build] uses the module version instead.
var Commit, Tag string

// Build returns the product name, version and commit, which together identify this build.
func Build() string {
	tag, commit := Tag, Commit
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" {
		tag, commit = versionFromBuildInfo(info)
	}
	name := "Quorate " + cmp.Or(strings.TrimPrefix(tag, "v"), Release)
	if commit != "" {
		name += ", commit " + commit
	}
	return name
}

// versionFromBuildInfo returns the tag and commit that the go command recorded in the build information.
func versionFromBuildInfo(info *debug.BuildInfo) (tag, commit string) {
	const inVersion, shown = 12, 7 // the length of a commit hash in a Go pseudo-version and in our output
	version, dirty := strings.CutSuffix(info.Main.Version, "+dirty")
	if parts := strings.Split(version, "-"); len(parts) > 2 && len(parts[len(parts)-1]) == inVersion {
		commit = parts[len(parts)-1]
	} else if strings.HasPrefix(version, "v") {
		tag = version
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			commit = s.Value
		}
	}
	commit = commit[:min(len(commit), shown)]
	if dirty {
		commit += "-dirty"
	}
	return tag, commit
}
