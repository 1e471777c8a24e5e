// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dlm

import (
	"os"

	"github.com/quorate/quorate/internal/paths"
)

// Lockspaces returns the sorted names of the node's lockspaces. There are none if the kernel module is not loaded.
func Lockspaces(node paths.Tree) []string {
	// A container sees the lockspaces of its host. They can be its own only if dlm_controld has run in the container.
	if exists(node.Abs("/run/systemd/container")) && !exists(node.Abs("/run/dlm_controld")) {
		return nil
	}
	entries, _ := os.ReadDir(node.Abs("/sys/kernel/dlm")) // everyone may read the directory if it exists
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
