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
	// evictRound is the interval between signals to the processes that keep a mount busy.
	evictRound = time.Second
	retryEvery = 50 * time.Millisecond
	// fastStop is the time that processes get to release the mount if fast_stop is set.
	// They get SIGTERM during the first half of that time and SIGKILL during the second
	// half.
	fastStop = 6 * time.Second
	// defaultStop is the time allowed for a stop that has no timeout. stopMargin is the
	// part of the timeout that is reserved for reporting a failure.
	defaultStop, stopMargin = 20 * time.Second, 2 * time.Second
)

// stopTimeout returns the total time that processes get to release the mount.
func (c *Call) stopTimeout() time.Duration {
	if c.flag("fast_stop", false) {
		return fastStop
	}
	if ms, ok := c.number("CRM_meta_timeout", 0); ok && ms > 0 {
		return max(time.Duration(ms)*time.Millisecond-stopMargin, fastStop)
	}
	return defaultStop
}

func filesystemStop(ctx context.Context, c *Call) agents.ExitCode {
	f, err := c.filesystem()
	if f.dir == "" {
		return c.misconfigured("%v", err)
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
		c.reason("unmount of %s: %s", left, out)
		sig, taken := syscall.SIGTERM, time.Since(began)
		if taken >= stopTimeout/2 {
			sig = syscall.SIGKILL
		}
		if taken >= stopTimeout || !c.evict(ctx, left, sig) {
			return agents.GenericError
		}
	}
}

// unmountAll unmounts everything at and below the mount point. It also unmounts bind
// mounts of the same files, because they would keep the disk busy. On failure, it returns
// the first mount point that could not be unmounted and the error message of umount.
func (c *Call) unmountAll(ctx context.Context, f filesystem) (out, left string, err error) {
	list, err := mounts()
	if err != nil {
		return "", "", err
	}
	gone := below(list, f.dir)
	if m, mounted := at(list, f.dir); mounted && !f.bind() && m.onBlockDevice() {
		gone = append(views(list, m), gone...)
	}
	done := map[int]bool{}
	for _, m := range gone {
		if done[m.id] {
			continue
		}
		done[m.id] = true
		args := []string{"--", m.dir}
		if f.network() {
			args = append([]string{"-f"}, args...)
		}
		if out, err := command(ctx, "umount", args...); err != nil {
			return errorText(out, err), m.dir, nil
		}
	}
	return "", "", nil
}

// evict signals the processes that use a mount, and waits up to evictRound for them to
// exit. It returns false if ctx is done.
func (c *Call) evict(ctx context.Context, dir string, sig syscall.Signal) bool {
	users := usersOf(dir, os.Getpid())
	if strings.EqualFold(c.param("force_unmount", ""), "safe") || c.flag("force_unmount", true) {
		for _, pid := range users {
			c.log("sending %s to process %d, which uses %s", sig, pid, dir)
			_ = syscall.Kill(pid, sig)
		}
	}
	over := time.NewTimer(evictRound)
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
			if len(users) > 0 && len(usersOf(dir, os.Getpid())) == 0 {
				return true
			}
		}
	}
}
