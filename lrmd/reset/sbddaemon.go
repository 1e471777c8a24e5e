// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/paths"
)

// With WATCHDOG_DEVICE=sbd, a diskless sbd daemon holds the watchdog device, and the executor never opens it. A timer in the
// executor resets the machine when a feed is overdue. The sbd daemon covers the cases in which that timer fails. If the
// kernel hangs, the device fires after its timeout. If the executor hangs or exits, sbd waits for one timeout and 4 s
// before it stops feeding the device, which fires after another timeout.
//
// The other nodes wait at least twice the timeout that the controller asks for. That timeout must therefore exceed
// the device's by sbdMargin.
const sbdMargin = 3 * time.Second

// An sbdDaemon describes an sbd daemon that can back the executor's timer.
type sbdDaemon struct {
	pid     int
	device  string
	timeout time.Duration
}

// feedBesideSBDLocked restarts the executor's timer, provided that the sbd daemon backs it up.
func (w *Watchdog) feedBesideSBDLocked(timeout time.Duration) (name string, err error) {
	switch pid := disks.DaemonPID(paths.Tree{}); {
	case timeout == 0:
		return "the sbd daemon", w.feedTimerLocked(0)
	case pid == 0:
		err = errors.New("WATCHDOG_DEVICE is sbd, but the sbd daemon is not running; run systemctl enable sbd, and restart corosync")
	case pid != w.daemon.pid:
		w.daemon, err = inspectSBD("/", pid)
	}
	if err == nil {
		err = w.daemon.check(timeout)
	}
	if err != nil {
		_ = w.feedTimerLocked(0) // This cannot fail. The [Guard] has its own timer for a watchdog that fails while it is armed.
		return "", fmt.Errorf("watchdog: %w", err)
	}
	return w.daemon.device + ", which the sbd daemon feeds", w.feedTimerLocked(timeout)
}

// check returns an error unless the daemon resets the machine soon enough for the given timeout.
func (d sbdDaemon) check(timeout time.Duration) error {
	if least := d.timeout + sbdMargin; timeout < least {
		return fmt.Errorf("sbd %w of %v, because its own is %v; set stonith-watchdog-timeout to at least %v",
			errBadTimeout, timeout, d.timeout, 2*least)
	}
	return nil
}

// inspectSBD examines a running sbd daemon, whose settings file may have changed since it started. The directories proc and
// sys are below root.
func inspectSBD(root string, pid int) (sbdDaemon, error) {
	process := filepath.Join(root, "proc", strconv.Itoa(pid))
	children, _ := os.ReadFile(filepath.Join(process, "task", strconv.Itoa(pid), "children")) // An error means no watchers.
	var watchesDaemons, watchesRing bool
	for child := range strings.FieldsSeq(string(children)) {
		title, _ := os.ReadFile(filepath.Join(root, "proc", child, "cmdline")) // The child may just have exited.
		switch watched, ok := strings.CutPrefix(string(title), "sbd: watcher: "); {
		case strings.HasPrefix(watched, "Pacemaker"):
			watchesDaemons = true
		case strings.HasPrefix(watched, "Cluster"):
			watchesRing = true
		case ok:
			return sbdDaemon{}, errors.New("the sbd daemon has disks, so it keeps feeding the watchdog without quorum; " +
				"use a fence device for SBD instead of stonith-watchdog-timeout")
		}
	}
	if !watchesDaemons || !watchesRing {
		return sbdDaemon{}, errors.New("the sbd daemon does not watch the cluster; set SBD_PACEMAKER=yes")
	}
	files, _ := filepath.Glob(filepath.Join(process, "fd", "*")) // The pattern is valid.
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(root, watchdogAttributes(file), "timeout"))
		if seconds, _ := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && seconds > 0 {
			device, _ := os.Readlink(file) // The name is only for display.
			return sbdDaemon{pid: pid, device: device, timeout: time.Duration(seconds) * time.Second}, nil
		}
	}
	return sbdDaemon{}, errors.New("the sbd daemon holds no watchdog device that shows its timeout in /sys/class/watchdog; " +
		"check SBD_WATCHDOG_DEV")
}

// watchdogAttributes returns the directory in which sysfs describes a file, if that file is a watchdog device.
func watchdogAttributes(file string) string {
	const (
		class                    = "sys/class/watchdog/"
		legacyMajor, legacyMinor = 10, 130 // /dev/watchdog is another name of the first device.
	)
	info, err := os.Stat(file)
	if err != nil || info.Mode()&fs.ModeCharDevice == 0 {
		return class
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Rdev == unix.Mkdev(legacyMajor, legacyMinor) {
		return class + "watchdog0"
	}
	device, _ := os.Readlink(file) // An error leaves the directory of the class, which has no timeout.
	return class + filepath.Base(device)
}
