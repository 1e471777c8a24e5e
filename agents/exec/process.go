// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/procstate"
)

// StartTime returns the start time of a process in clock ticks since boot. Together with
// the PID, it identifies the process uniquely. It returns 0 if the process does not exist
// or has exited.
func StartTime(pid int) uint64 {
	st, err := procstate.ReadStat(pid)
	if err != nil || !st.IsAlive() {
		return 0
	}
	return st.Start
}

// killWait limits how long KillLeftOver waits for a killed process to exit.
const killWait = 2 * time.Second

// KillLeftOver kills the process p and the rest of its session. The process must be a session leader that an
// earlier instance of this program left behind. KillLeftOver does nothing if a different process has reused the
// PID. Otherwise it waits briefly for p to exit. The result reports whether anything was killed.
func KillLeftOver(p agents.Process) bool {
	if p.PID <= 1 || p.Start == 0 {
		return false
	}
	fd, err := unix.PidfdOpen(p.PID, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	killedBefore := procstate.IsKilled(p.PID)
	// Check the start time only after opening the pidfd, so that a match proves that the
	// pidfd refers to the right process.
	if StartTime(p.PID) != p.Start || !killSession(p.PID) {
		return false
	}
	if killedBefore {
		// The process has already survived one kill, so do not wait again for the process to exit. If many processes
		// are unkillable, waiting for each of them could take minutes in total.
		return true
	}
	for {
		_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(killWait.Milliseconds()))
		if !errors.Is(err, unix.EINTR) {
			return true
		}
	}
}

// KillOrphans kills the processes that remain in a session after the session leader p has exited. The kernel might
// have reused the session ID for an unrelated session. Therefore, the processes are killed only if at least one of
// them has the given KEY=value entry in its environment. KillOrphans waits briefly for the processes to exit, and
// reports whether anything was killed.
func KillOrphans(p agents.Process, mark string) bool {
	if p.PID <= 1 || StartTime(p.PID) != 0 {
		return false
	}
	marked := hasMember(p, func(pid int) bool {
		return slices.Contains(readStrings(pid, "environ"), mark)
	})
	if !marked || !killSession(p.PID) {
		return false
	}
	for left := killWait; left > 0 && GroupSurvives(p); left -= groupPollMillis * time.Millisecond {
		_, _ = unix.Poll(nil, groupPollMillis)
	}
	return true
}

// FindMarked finds processes that an earlier instance of this program started but did not record. It looks for session
// leaders whose environment contains the given marker (a KEY=value entry). It passes each of these processes to the
// callback, and returns those that the callback accepts. The processes are returned in the order in which the callback
// saw them.
//
// If a marked process starts a daemon, the daemon inherits the marker. The callback must therefore return false
// for daemons.
func FindMarked(mark string, match func(args, env []string) bool) []agents.Process {
	var found []agents.Process
	processes := procstate.All()
	for _, pid := range slices.Sorted(maps.Keys(processes)) {
		st := processes[pid]
		if pid <= 1 || st.Session != pid || st.State == "Z" {
			continue
		}
		env := readStrings(pid, "environ")
		if slices.Contains(env, mark) && match(readStrings(pid, "cmdline"), env) {
			found = append(found, agents.Process{PID: pid, Start: st.Start})
		}
	}
	return found
}

// readStrings reads the arguments or the environment of a process. It does not use procfs, which silently stops after
// 1 MiB: an agent with large parameters could then lose its marker and be overlooked.
func readStrings(pid int, file string) []string {
	b, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/" + file)
	if err != nil || len(b) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(b), "\x00"), "\x00")
}

// Errno returns the system call error number contained in err.
func Errno(err error) (syscall.Errno, bool) {
	var errno syscall.Errno
	ok := errors.As(err, &errno)
	return errno, ok
}

// awaitExit waits for a child to exit. It waits on a pidfd through the runtime's network
// poller. This needs Linux 5.10.
//
// The network poller is used because waiting in a blocking system call keeps Go's background thread (sysmon) busy. In
// measurements, sysmon took a quarter of the CPU time that the executor spent on a monitor operation.
func awaitExit(pid int) {
	fd, err := unix.PidfdOpen(pid, unix.PIDFD_NONBLOCK)
	if err != nil {
		return
	}
	f := os.NewFile(uintptr(fd), "pidfd")
	defer f.Close()
	if raw, err := f.SyscallConn(); err == nil {
		_ = raw.Read(func(uintptr) bool { // errors are harmless: the caller also calls waitid
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			return n > 0 || err != nil
		})
	}
}

// GroupSurvives reports whether any process in p's process group or session has been sent SIGKILL but is
// still alive. Such a process is usually blocked on a device.
func GroupSurvives(p agents.Process) bool { return hasMember(p, procstate.IsKilled) }

// SurvivingGroups returns the IDs of all process groups and sessions for which [GroupSurvives] would return true. It
// reads the process table only once.
func SurvivingGroups() map[int]bool {
	groups := map[int]bool{}
	for pid, st := range procstate.All() {
		if st.IsAlive() && procstate.IsKilled(pid) {
			groups[st.Group], groups[st.Session] = true, true
		}
	}
	return groups
}

// hasMember searches the process group and the session that the process p leads. It reports whether the callback
// returns true for any living process there.
func hasMember(p agents.Process, match func(pid int) bool) bool {
	if p.PID <= 1 {
		return false
	}
	for pid, st := range procstate.All() {
		if (st.Group == p.PID || st.Session == p.PID) && st.IsAlive() && match(pid) {
			return true
		}
	}
	return false
}
