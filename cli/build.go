// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Commit is what the program was built from, and Tag the last release up to it, as in
// v0.2.0. make fills them in; go install records the module's version instead.
var Commit, Tag string

// Build names this program so that two can be told apart.
func Build() string {
	tag, commit := Tag, Commit
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" {
		tag, commit = origin(info)
	}
	name := "Quorate " + cmp.Or(strings.TrimPrefix(tag, "v"), Release)
	if commit != "" {
		name += ", commit " + commit
	}
	return name
}

// origin returns what the go command has recorded of tag and commit.
func origin(info *debug.BuildInfo) (tag, commit string) {
	const inVersion, shown = 12, 7 // digits of a commit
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
	if commit = commit[:min(len(commit), shown)]; dirty {
		commit += "-dirty"
	}
	return tag, commit
}
