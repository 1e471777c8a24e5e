// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	osexec "os/exec"
	"slices"
	"testing"

	"github.com/quorate/quorate/agents"
)

// enterSandbox is a shell command that starts a sandbox with "unshare -Urm", which any user can do. The kernel
// locks the mounts that it copies into the sandbox's namespace, so not even root can unmount them.
const enterSandbox = "exec unshare --user --map-root-user --mount sh -c 'echo; exec sleep 60'"

func TestFilesystemStopKillsASandboxThatHoldsTheMount(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if osexec.CommandContext(t.Context(), "unshare", "--user", "--map-root-user", "--mount", "true").Run() != nil {
		t.Skip("user namespaces are not available")
	}
	dir := sharedDir(t)
	earlier := startInNamespace(t, "slave", enterSandbox)
	r := startDisk(t, dir)
	startInNamespace(t, "slave", enterSandbox)
	container := startInNamespace(t, "private", ":")
	r.want("stop", agents.OK)
	for _, proc := range []string{earlier, container} {
		if left := mountPoints(proc, dir); !slices.Equal(left, []string{"."}) {
			t.Errorf("a process that does not hold the disk has exited, or sees the mounts %q", left)
		}
	}
}
