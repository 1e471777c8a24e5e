// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package bare

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testkit"
)

// exitTimeout is how long a killed process may take to exit.
const exitTimeout = time.Minute

// Kill simulates a simultaneous power loss on the nodes. It kills all of their processes, including those that their
// agents started, and waits until they have exited, because they keep their ports until then.
func Kill(nodes ...*Node) {
	var exits []int
	// A stopped process can neither start another one nor react to the death of a peer.
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGSTOP, syscall.SIGKILL} {
		for _, n := range nodes {
			for _, pid := range Processes(n.root, "") {
				if sig == syscall.SIGKILL {
					if fd, err := unix.PidfdOpen(pid, 0); err == nil {
						exits = append(exits, fd)
					}
				}
				_ = syscall.Kill(pid, sig) // The process may have exited already.
			}
		}
	}
	for _, fd := range exits {
		exit := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}} //nolint:gosec // a file descriptor fits
		for {
			if _, err := unix.Poll(exit, int(exitTimeout.Milliseconds())); !errors.Is(err, unix.EINTR) {
				break
			}
		}
		_ = unix.Close(fd)
	}
}

// KillDaemon kills the named daemon on the node and returns the number of matching processes.
func (n *Node) KillDaemon(name string) int { return n.SignalDaemon(name, syscall.SIGKILL) }

// SignalDaemon sends a signal to the named daemon on the node and returns the number of matching processes.
func (n *Node) SignalDaemon(name string, sig syscall.Signal) int {
	found := Processes(n.root, name)
	for _, p := range found {
		_ = syscall.Kill(p, sig)
	}
	return len(found)
}

// Processes returns the PIDs of the processes in whose environment QUORATE_ROOT is the given root directory. If a
// process name is given, the result is limited to processes with that name.
func Processes(root, name string) []int {
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	want := []byte("QUORATE_ROOT=" + root + "\x00")
	var out []int
	for _, d := range dirs {
		env, err := os.ReadFile(d + "/environ")
		if err != nil || !bytes.Contains(append(env, 0), want) {
			continue
		}
		if p, err := strconv.Atoi(filepath.Base(d)); err == nil {
			out = append(out, p)
		}
	}
	if name != "" {
		return testkit.Instances(out, name)
	}
	return out
}
