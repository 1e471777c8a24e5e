// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/procstate"
)

// A mainProcess identifies the main process of a service. The process can run outside the unit's control group,
// for example if it was started with "su -". In that case systemd does not list the process, and might not notice
// when it exits. The zero value means that there is no process.
type mainProcess struct {
	pid     uint32
	knownAt uint64 // the monotonic time at which systemd learned of the process, in microseconds
}

// mainProcessOf returns the main process of the service with the given properties. It returns the zero value if
// systemd has seen that process exit.
func mainProcessOf(properties map[string]any) (m mainProcess) {
	if properties["ExecMainCode"] == int32(0) {
		m.pid, _ = properties["ExecMainPID"].(uint32)
		m.knownAt, _ = properties["ExecMainStartTimestampMonotonic"].(uint64)
	}
	return m
}

// currentMainProcess returns the main process of an active service. Normally that is the process that systemd
// reports. If the reported process has ended, and the service's PID file names a running process, the result is
// the process from the PID file. However, the PID file is ignored if its process was created after the file was
// written, because the PID has then been reused.
func currentMainProcess(properties map[string]any) mainProcess {
	known := mainProcessOf(properties)
	pidFile, _ := properties["PIDFile"].(string)
	if known.pid == 0 || known.isRunning() {
		return known
	}
	if named := processInPIDFile(pidFile); named.isRunning() {
		return named
	}
	return known
}

// processInPIDFile returns the process whose PID is in a PID file. If the process was created after the file was
// written, the PID has been reused, and [mainProcess.isRunning] returns false for the result.
func processInPIDFile(pidFile string) mainProcess {
	pid := readPID(pidFile)
	info, err := os.Stat(pidFile)
	if err != nil {
		return mainProcess{}
	}
	written := max(0, timeSince(0)-time.Since(info.ModTime()))
	return mainProcess{pid, uint64(written.Microseconds())} //nolint:gosec // It is not negative.
}

// The terminate method sends SIGTERM to the process if the process is still running. It reports whether the signal
// was sent.
func (m mainProcess) terminate() bool {
	return m.pid > 1 && m.isRunning() && unix.Kill(int(m.pid), unix.SIGTERM) == nil
}

// clockTick is the unit of the times in /proc.
const clockTick = 10 * time.Millisecond

// isRunning reports whether the process is still running. The result is false for a zombie, and if a newer process
// has reused the PID. The result is true if /proc cannot be read.
func (m mainProcess) isRunning() bool {
	const slack = time.Second // systemd's timestamp can be slightly earlier than the creation of the process.
	if m.pid == 0 {
		return false
	}
	stat, err := procstate.ReadStat(int(m.pid))
	if err != nil {
		return !procstate.IsGone(err)
	}
	return stat.IsAlive() && ageOf(stat)+slack >= timeSince(m.knownAt)
}

// beganAfter reports whether the process was created after the given monotonic time. Because /proc counts in clock
// ticks, the result can also be true for a process that was created up to one tick earlier. The result is false if
// the age of the process cannot be read.
func (m mainProcess) beganAfter(microseconds uint64) bool {
	stat, err := procstate.ReadStat(int(m.pid))
	return err == nil && ageOf(stat)-clockTick <= timeSince(microseconds)
}

// ageOf returns the time since a process was created. The result can be too large by up to one clock tick.
func ageOf(stat procstate.Stat) time.Duration {
	var uptime unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime)                       // cannot fail
	return time.Duration(uptime.Nano()) - time.Duration(stat.Start)*clockTick //nolint:gosec // The time is below the uptime.
}

// hasLostMainProcess reports whether the main process of a running service has ended and systemd has not noticed. A
// daemon can replace its main process with a new one, so the result is false if the PID file names a running process.
// The result is always false for a service without a PIDFile= setting.
func hasLostMainProcess(properties map[string]any) bool {
	main := mainProcessOf(properties)
	pidFile, _ := properties["PIDFile"].(string)
	return main.pid != 0 && pidFile != "" && !main.isRunning() && !namesLiveProcess(pidFile)
}

// namesLiveProcess reports whether a PID file contains the PID of a running process. systemd does not track that
// process if it runs in another control group, for example because it was started with "su -".
func namesLiveProcess(pidFile string) bool {
	pid := readPID(pidFile)
	return pid > 0 && !errors.Is(unix.Kill(int(pid), 0), unix.ESRCH)
}

// readPID returns the number in a PID file, or 0 if there is none.
func readPID(pidFile string) uint32 {
	text, _ := os.ReadFile(pidFile) //nolint:gosec // systemd has named the file.
	line, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.ParseUint(strings.TrimSpace(line), 10, 31)
	if err != nil {
		return 0
	}
	return uint32(pid)
}

// timeSince returns the time that has passed since one of systemd's monotonic timestamps.
func timeSince(microseconds uint64) time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // cannot fail
	return time.Duration(now.Nano()) - time.Duration(microseconds)*time.Microsecond
}

// trustedProcessIn returns the process that a PID file names, or the zero value if the file cannot be trusted. The file
// must be a regular file, not a symbolic link, and its owner must be allowed to signal the process. Without these
// checks, an unprivileged service could make the cluster terminate another user's process.
func trustedProcessIn(pidFile string) mainProcess {
	var file, process unix.Stat_t
	if unix.Lstat(pidFile, &file) != nil || file.Mode&unix.S_IFMT != unix.S_IFREG {
		return mainProcess{}
	}
	p := processInPIDFile(pidFile)
	if unix.Stat("/proc/"+strconv.Itoa(int(p.pid)), &process) != nil || file.Uid != 0 && file.Uid != process.Uid {
		return mainProcess{}
	}
	return p
}
