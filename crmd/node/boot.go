// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"strings"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/daemon"
)

// bootID returns an ID for the current boot of this node, or "" if none is available.
//
// The kernel's boot ID alone cannot identify a boot of the node. A node that runs in a container or with --root
// shares its kernel with other nodes, and resetting such a node does not change the kernel's boot ID. bootID
// therefore appends a random ID that is stored under /run. The result changes whenever /run is emptied.
func bootID(paths daemon.Paths) string {
	// The file has to exist even without an ID; see [daemon.Paths.BootID]. An empty file fits into a full file system.
	file := paths.BootID()
	if f, err := os.OpenFile(file, os.O_CREATE, 0o600); err == nil {
		_ = f.Close()
	}
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	kernel := strings.TrimSpace(string(text))
	if id, err := os.ReadFile(file); err == nil && strings.HasPrefix(string(id), kernel) {
		return string(id)
	}
	id := kernel + "/" + newUUID()
	if err := atomicfile.WriteFile(file, []byte(id), 0o600); err != nil {
		return ""
	}
	return id
}
