// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"errors"
	"io/fs"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A mainProcess identifies the main process of a service. It may run outside the unit's control group, as it does after
// "su -". systemd then does not list it, and may not notice its exit. The zero value stands for no process.
type mainProcess struct {
	pid     uint32
	knownAt uint64 // the monotonic time at which systemd learned of the process, in microseconds
}

// mainProcessOf returns the main process of a service with the given properties, unless systemd has seen it exit.
func mainProcessOf(properties map[string]any) (m mainProcess) {
	if properties["ExecMainCode"] == int32(0) {
		m.pid, _ = properties["ExecMainPID"].(uint32)
		m.knownAt, _ = properties["ExecMainStartTimestampMonotonic"].(uint64)
	}
	return m
}

// isRunning reports whether the process still exists. A process that has reused its PID is ignored.
func (m mainProcess) isRunning() bool {
	const (
		tick = 10 * time.Millisecond // the unit of the times in /proc
		// systemd may take its timestamp just before it creates the process.
		slack = time.Second
	)
	if m.pid == 0 {
		return false
	}
	var stat procfs.ProcStat
	process, err := procfs.NewProc(int(m.pid))
	if err == nil {
		stat, err = process.Stat()
	}
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ESRCH)
	}
	var uptime unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime)                      // cannot fail
	age := time.Duration(uptime.Nano()) - time.Duration(stat.Starttime)*tick //nolint:gosec // The time is below the uptime.
	isZombie := stat.State == "Z" && stat.NumThreads <= 1
	return !isZombie && age+slack >= timeSince(m.knownAt)
}
