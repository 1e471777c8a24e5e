// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ocf

import (
	"path/filepath"
	"slices"
	"strings"
)

// installedDir is the directory of the distribution's agents. shippedDir is the directory of the agents that
// Quorate ships as a fallback.
const (
	installedDir = "/usr/lib/ocf/resource.d"
	shippedDir   = "/usr/lib/quorate/ocf"
)

// Dirs returns the directories to search for agents. The root argument is the node's root directory, where "" means /.
// If the node's root is not /, the host machine's agent directories are added as a fallback. The optional agentPath
// argument is a colon-separated list of directories, like OCF_RA_PATH. If it is set, those directories are searched
// instead of the distribution's agent directory.
func Dirs(root, agentPath string) []string {
	var dirs []string
	if agentPath != "" {
		dirs = slices.DeleteFunc(strings.Split(agentPath, ":"), func(d string) bool { return !filepath.IsAbs(d) })
	} else {
		dirs = append(dirs, filepath.Join(root, installedDir))
	}
	if root == "" || root == "/" {
		return append(dirs, shippedDir)
	}
	dirs = append(dirs, filepath.Join(root, shippedDir))
	for _, d := range []string{installedDir, shippedDir} {
		if !slices.Contains(dirs, d) {
			dirs = append(dirs, d)
		}
	}
	return dirs
}
