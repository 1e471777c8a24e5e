// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/internal/clock"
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

// initialPIDNamespace is the fixed name of the PID namespace that the kernel creates at boot.
const initialPIDNamespace = "pid:[4026531836]"

// bootAge returns how long this node has been up, or 0 if that is not certain.
//
// The age must never be too high, or the result of a fencing could be applied to a boot that began
// after the fencing. The kernel's uptime is therefore used only if the node is a whole machine.
func bootAge(paths daemon.Paths) time.Duration {
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if err != nil || !isWholeMachine(paths.Root, namespace, os.Getppid()) {
		return 0
	}
	return clock.Boottime().Now()
}

// isWholeMachine reports whether the node has the kernel to itself, so that resetting the node also reboots the
// kernel. That is assumed if the node does not run under --root and the machine's init process started the
// controller. In a container, the controller either is in another PID namespace or is started by a supervisor.
func isWholeMachine(root, pidNamespace string, parentPID int) bool {
	return root == "" && pidNamespace == initialPIDNamespace && parentPID == 1
}
