// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"context"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
)

const (
	// signalInterval is the interval between signals to the processes that keep a mount busy.
	signalInterval = time.Second
	retryEvery     = 50 * time.Millisecond
	// fastStopTimeout is how long a stop with fast_stop waits for processes to release the mount. The processes receive
	// SIGTERM during the first half of that time and SIGKILL during the second half.
	fastStopTimeout = 6 * time.Second
	// defaultStopTimeout is used if the stop action has no configured timeout. stopMargin is the time that is reserved
	// at the end of the timeout, so that the agent can still report a failure.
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
	list, err := readMounts()
	if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	c.claimDisk(f, list) // Record the disk, so that a retry of this stop can still find it.
	d := c.findDisk(f, list)
	began, stopTimeout := time.Now(), c.stopTimeout()
	for {
		busy, err := c.unmountEverywhere(ctx, f, d)
		if err != nil {
			return c.fail(agents.GenericError, "%v", err)
		}
		if busy == nil {
			c.dropClaim()
			return agents.OK
		}
		c.printExitReason("%s", busy.reason)
		sig, taken := syscall.SIGTERM, time.Since(began)
		if taken >= stopTimeout/2 {
			sig = syscall.SIGKILL
		}
		if taken >= stopTimeout || !c.signalMountUsers(ctx, busy, sig) {
			return agents.GenericError
		}
	}
}

// A busyMount is a mount point or a disk that could not be unmounted.
type busyMount struct {
	name, reason string
	users        func() []int
}

// unmountEverywhere unmounts the file system in this mount namespace, and then unmounts its disk in all
// other namespaces. The argument d is nil if there is no disk. The result is the first mount that is still
// busy, or nil if everything was unmounted.
func (c *Call) unmountEverywhere(ctx context.Context, f filesystem, d *disk) (*busyMount, error) {
	busy, err := c.unmountAll(ctx, f)
	if busy != nil || err != nil || d == nil {
		return busy, err
	}
	list, err := readMounts()
	if err != nil {
		return nil, err
	}
	if busy := f.unmountEach(ctx, d.claimedMounts(list)); busy != nil {
		return busy, nil
	}
	why, err := d.release()
	if why == "" {
		return nil, err
	}
	return &busyMount{name: d.file, reason: why, users: d.users}, nil
}

// unmountAll unmounts the file system and everything that is mounted on top of it. It also unmounts
// bind mounts of the same files, because they would keep the disk busy. It stops at the first mount
// that cannot be unmounted.
func (c *Call) unmountAll(ctx context.Context, f filesystem) (*busyMount, error) {
	list, err := readMounts()
	if err != nil {
		return nil, err
	}
	m, mounted := mountAt(list, f.dir)
	gone := mountsOn(list, f.dir)
	switch {
	case !mounted:
	case f.isBindMount():
		own, hasCopies := ownSubmounts(list, m)
		if !hasCopies {
			break
		}
		if busy := f.unmountEach(ctx, own); busy != nil {
			return busy, nil
		}
		if err := c.isolate(m); err != nil {
			return nil, err
		}
		gone = slices.DeleteFunc(gone, func(o mount) bool { return slices.Contains(own, o) })
	case m.holdsDisk():
		gone = append(bindMountsOf(list, m), gone...)
	}
	return f.unmountEach(ctx, gone), nil
}

// unmountEach unmounts the given mounts in order, and returns the first one that is busy, or nil.
func (f filesystem) unmountEach(ctx context.Context, list []mount) *busyMount {
	done := map[int]bool{}
	for _, m := range list {
		if done[m.id] {
			continue
		}
		done[m.id] = true
		args := []string{"--", m.dir}
		if f.isNetworkFS() {
			args = append([]string{"-f"}, args...)
		}
		if out, err := runCommand(ctx, "umount", args...); err != nil {
			return &busyMount{
				name:   m.dir,
				reason: "unmount of " + m.dir + ": " + errorText(out, err),
				users:  func() []int { return processesUsing(m.dir, os.Getpid()) },
			}
		}
	}
	return nil
}

// signalMountUsers signals the processes that use a mount, and waits up to signalInterval for
// them to exit. It returns false if ctx is done.
func (c *Call) signalMountUsers(ctx context.Context, busy *busyMount, sig syscall.Signal) bool {
	users := busy.users()
	if strings.EqualFold(c.param("force_unmount", ""), "safe") || c.boolParam("force_unmount", true) {
		for _, pid := range users {
			c.log("sending %s to process %d, which uses %s", sig, pid, busy.name)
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
			if len(users) > 0 && len(busy.users()) == 0 {
				return true
			}
		}
	}
}
