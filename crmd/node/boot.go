// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/daemon"
)

// bootID returns an ID for the current boot of this node, or "" if none is available.
//
// The kernel's boot ID is not enough. A node in a container or under --root shares its
// kernel with other nodes, so that ID stays the same when the node is reset. The returned
// ID therefore also changes when /run has been emptied.
func bootID(paths daemon.Paths) string {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	kernel := strings.TrimSpace(string(text))
	file := filepath.Join(paths.RunDir(), "boot-id")
	if id, err := os.ReadFile(file); err == nil && strings.HasPrefix(string(id), kernel) {
		return string(id)
	}
	id := kernel + "/" + newUUID()
	if err := atomicfile.WriteFile(file, []byte(id), 0o600); err != nil {
		return ""
	}
	return id
}
