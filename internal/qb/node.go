// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"os"

	"github.com/quorate/quorate/internal/paths"
)

const (
	// EnableVariable is the environment variable that makes a relocated node serve the C libraries, if it is "yes".
	EnableVariable = "QUORATE_NATIVE_CLIENTS"
	// FileSocketsMarker is a file that makes libqb look for sockets in the file system, where no daemon of ours listens.
	FileSocketsMarker = "/etc/libqb/force-filesystem-sockets"
)

// DirFor returns the directory for a node's rings, and reports whether the node should serve the C libraries. The
// sockets belong to the network namespace, which several relocated nodes usually share, so such a node serves them only
// on request.
func DirFor(node paths.Tree) (dir string, serve bool) {
	if node.Root == "" {
		return "/dev/shm", true
	}
	return node.RunDir(), os.Getenv(EnableVariable) == "yes"
}
