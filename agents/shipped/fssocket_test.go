// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"os"
	osexec "os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// This test starts a process that binds a Unix socket to a path on the file system. The stop action must kill that
// process. A bound Unix socket keeps a mount busy, just as an open file does.
func TestFilesystemStopKillsProcessWithUnixSocket(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := sharedDir(t)
	r := startDisk(t, dir)
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Bind(fd, &unix.SockaddrUnix{Name: dir + "/disk/a socket"}); err != nil {
		t.Fatal(err)
	}
	socket := os.NewFile(uintptr(fd), "socket")
	holder := osexec.CommandContext(t.Context(), "sleep", "60")
	holder.Dir, holder.Stdin = "/", socket
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = holder.Wait() })
	_ = socket.Close()
	r.want("stop", agents.OK)
}
