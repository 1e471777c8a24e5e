// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestCPUTimeAtRealTimePriorityIsLimited(t *testing.T) {
	const checks = 1000
	for _, percent := range []time.Duration{0, 25, 50, 100, 400} {
		var b budget
		var total, suspended time.Duration
		for range checks {
			used := checkInterval * percent / 100
			suspended += checkInterval
			if b.charge(used, checkInterval) {
				total, suspended = total+used, 0
			}
			if suspended > 4*time.Second || suspended > 0 && percent <= 25 {
				t.Fatalf("a process that uses %d%% of a CPU lost its priority for %v", percent, suspended)
			}
		}
		if total > checks*checkInterval/shareDivisor+maxExcess {
			t.Errorf("a process that uses %d%% of a CPU had priority for %v", percent, total)
		}
	}
}

func requirePrivileges(t *testing.T) {
	t.Helper()
	if err := setRealTime(true); err != nil || setRealTime(false) != nil || LockMemory() != nil || unix.Munlockall() != nil {
		t.Skip("real-time priority or locked memory is not permitted")
	}
}

func wantState(t *testing.T, policy int, locked bool) {
	t.Helper()
	_ = EachThread(func(tid int) error {
		if attr, err := unix.SchedGetAttr(tid, 0); err == nil && int(attr.Policy) != policy {
			t.Errorf("thread %d has policy %d, want %d", tid, attr.Policy, policy)
		}
		return nil
	})
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "VmLck:")
	if size := strings.Fields(rest)[0]; (size != "0") != locked {
		t.Errorf("%s kB are locked", size)
	}
}

func TestRealTimePriorityExpiresUnlessRenewed(t *testing.T) {
	requirePrivileges(t)
	synctest.Test(t, func(t *testing.T) {
		p, stop := Start(slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "absent"))
		defer stop()
		synctest.Wait()
		wantState(t, unix.SCHED_NORMAL, false)
		for range 3 {
			p.Renew()
			<-time.After(holdTime / 2)
			synctest.Wait()
			wantState(t, unix.SCHED_RR, true)
		}
		<-time.After(holdTime)
		wantState(t, unix.SCHED_NORMAL, false)
	})
}

func TestMemoryStaysLockedUntilTheWatchedFileIsRemoved(t *testing.T) {
	requirePrivileges(t)
	synctest.Test(t, func(t *testing.T) {
		path := t.TempDir()
		stop := LockWhileExists(slog.New(slog.DiscardHandler), path)
		defer stop()
		synctest.Wait()
		wantState(t, unix.SCHED_NORMAL, true)
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		<-time.After(2 * pollInterval)
		wantState(t, unix.SCHED_NORMAL, false)
	})
}

func TestRealTimePriorityIsDroppedDuringLongComputation(t *testing.T) {
	requirePrivileges(t)
	p, stop := Start(slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "absent"))
	defer stop()
	p.Renew()
	for _, want := range []int{unix.SCHED_RR, unix.SCHED_NORMAL} {
		for began := cpuTime(); policyOf(0) != want; {
			if cpuTime() > began+5*time.Second {
				t.Fatalf("the policy did not become %d", want)
			}
		}
	}
}

// This test checks that a Protector does not raise the priority of its process if messagingd has normal priority.
// messagingd has normal priority if corosync.conf contains "system.sched_rr: no". The test process plays the part
// of messagingd by listening on the socket.
func TestPriorityIsNotRaisedAboveMessagingDaemon(t *testing.T) {
	requirePrivileges(t)
	t.Chdir(t.TempDir())
	lis, err := net.ListenUnix("unix", &net.UnixAddr{Name: "socket"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lis.Close() }()
	synctest.Test(t, func(t *testing.T) {
		p, stop := Start(slog.New(slog.DiscardHandler), "socket")
		defer stop()
		p.Renew()
		synctest.Wait()
		wantState(t, unix.SCHED_NORMAL, true)
	})
}

func TestChildDoesNotInheritPriority(t *testing.T) {
	requirePrivileges(t)
	if err := setRealTime(true); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = setRealTime(false) }()
	child, err := StartProcess("/bin/sh", []string{"sh", "-c", ":"}, &os.ProcAttr{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = child.Wait() }()
	if attr, err := unix.SchedGetAttr(child.Pid, 0); err != nil || attr.Policy != unix.SCHED_NORMAL {
		t.Errorf("the child has %+v; error: %v", attr, err)
	}
	wantState(t, unix.SCHED_RR, false)
}
