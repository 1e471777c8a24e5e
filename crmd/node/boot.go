// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/clock"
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

// initialPIDNamespace is the fixed name of the PID namespace that the kernel creates at boot.
const initialPIDNamespace = "pid:[4026531836]"

// bootAge returns how long this node has been up, or 0 if that is not certain.
//
// The reported uptime must never exceed the real one. Otherwise the cluster could treat a node as fenced although
// the node has booted again after the fencing. bootAge therefore uses the kernel's uptime only if the node does
// not share the kernel with other nodes.
func bootAge(paths daemon.Paths) time.Duration {
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if err != nil || !isWholeMachine(paths.Root, namespace, os.Getppid()) {
		return 0
	}
	return clock.Boottime().Now()
}

// isWholeMachine reports whether this node is the only node on its kernel, in which case resetting the node also
// reboots the kernel. The function requires three things: --root is not set, the controller is in the initial PID
// namespace, and the controller's parent is the init process. A controller in a container fails one of the last
// two conditions.
func isWholeMachine(root, pidNamespace string, parentPID int) bool {
	return root == "" && pidNamespace == initialPIDNamespace && parentPID == 1
}
