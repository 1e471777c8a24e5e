// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
)

const (
	// signalInterval is the interval between signals to the processes that keep a mount busy.
	signalInterval = time.Second
	retryEvery     = 50 * time.Millisecond
	// fastStopTimeout is the time that processes get to release the mount if fast_stop is set.
	// They get SIGTERM during the first half of that time and SIGKILL during the second
	// half.
	fastStopTimeout = 6 * time.Second
	// defaultStopTimeout is used if the stop action has no configured timeout. stopMargin is the
	// time that is reserved at the end of the timeout for reporting a failure.
	defaultStopTimeout, stopMargin = 20 * time.Second, 2 * time.Second
)

// stopTimeout returns the total time that processes get to release the mount.
func (c *Call) stopTimeout() time.Duration {
	if c.boolParam("fast_stop", false) {
		return fastStopTimeout
	}
	if ms, ok := c.intParam("CRM_meta_timeout", 0); ok && ms > 0 {
		return max(time.Duration(ms)*time.Millisecond-stopMargin, fastStopTimeout)
	}
	return defaultStopTimeout
}

func filesystemStop(ctx context.Context, c *Call) agents.ExitCode {
	f, err := c.parseFilesystem()
	if f.dir == "" {
		return c.failFilesystem(err)
	}
	began, stopTimeout := time.Now(), c.stopTimeout()
	for {
		out, left, err := c.unmountAll(ctx, f)
		if err != nil {
			return c.fail(agents.GenericError, "%v", err)
		}
		if left == "" {
			return agents.OK
		}
		c.printExitReason("unmount of %s: %s", left, out)
		sig, taken := syscall.SIGTERM, time.Since(began)
		if taken >= stopTimeout/2 {
			sig = syscall.SIGKILL
		}
		if taken >= stopTimeout || !c.signalMountUsers(ctx, left, sig) {
			return agents.GenericError
		}
	}
}

// unmountAll unmounts the file system and everything that is mounted on top of it. It also unmounts
// bind mounts of the same files, because they would keep the disk busy. If umount fails, unmountAll
// stops and returns umount's error message and the affected mount point.
func (c *Call) unmountAll(ctx context.Context, f filesystem) (out, left string, err error) {
	list, err := readMounts()
	if err != nil {
		return "", "", err
	}
	gone := mountsOn(list, f.dir)
	if m, mounted := mountAt(list, f.dir); mounted && !f.isBindMount() && m.holdsDisk() {
		gone = append(bindMountsOf(list, m), gone...)
	}
	done := map[int]bool{}
	for _, m := range gone {
		if done[m.id] {
			continue
		}
		done[m.id] = true
		args := []string{"--", m.dir}
		if f.isNetworkFS() {
			args = append([]string{"-f"}, args...)
		}
		if out, err := runCommand(ctx, "umount", args...); err != nil {
			return errorText(out, err), m.dir, nil
		}
	}
	return "", "", nil
}

// signalMountUsers signals the processes that use a mount, and waits up to signalInterval for
// them to exit. It returns false if ctx is done.
func (c *Call) signalMountUsers(ctx context.Context, dir string, sig syscall.Signal) bool {
	users := processesUsing(dir, os.Getpid())
	if strings.EqualFold(c.param("force_unmount", ""), "safe") || c.boolParam("force_unmount", true) {
		for _, pid := range users {
			c.log("sending %s to process %d, which uses %s", sig, pid, dir)
			_ = syscall.Kill(pid, sig)
		}
	}
	over := time.NewTimer(signalInterval)
	defer over.Stop()
	tick := time.NewTicker(retryEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return false
		case <-over.C:
			return true
		case <-tick.C:
			if len(users) > 0 && len(processesUsing(dir, os.Getpid())) == 0 {
				return true
			}
		}
	}
}
