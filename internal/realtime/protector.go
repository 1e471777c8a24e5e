// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package realtime

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// checkInterval is how often the CPU time is compared with the budget.
	checkInterval = 250 * time.Millisecond
	// holdTime is how long the memory lock and the real-time priority stay in effect after the last call to
	// [Protector.Renew].
	holdTime = time.Minute
)

// A Protector locks this process's memory and gives the process real-time priority while a watchdog is in use. If
// the process lacks permission for either setting, the Protector logs a warning and continues without that
// setting.
type Protector struct {
	log     *slog.Logger
	renewed chan struct{}

	// The remaining fields belong to the Protector's goroutine.
	messagingd listener
	raised     bool // the threads have real-time priority
	fixed      bool // the priority cannot or must not be changed
}

// Start returns a Protector and a function that stops the Protector. The Protector has no effect until
// [Protector.Renew] is called. messagingSocket is the path of messagingd's socket. It is used to find the
// messagingd process, which must keep a higher priority than this process.
func Start(log *slog.Logger, messagingSocket string) (p *Protector, stop func()) {
	p = &Protector{log: log, renewed: make(chan struct{}, 1), messagingd: listener{socket: messagingSocket}}
	p.fixed = policyOf(0) != unix.SCHED_NORMAL // The administrator has chosen a policy.
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-p.renewed:
				p.protect(ctx)
			}
		}
	})
	return p, func() {
		cancel()
		wg.Wait()
	}
}

// Renew locks the memory and raises the priority of this process, or extends the time for which both settings stay
// in effect. Call Renew whenever an event shows that a watchdog depends on this process. Renew does not block.
func (p *Protector) Renew() {
	select {
	case p.renewed <- struct{}{}:
	default:
	}
}

// The protect method keeps the memory locked and manages the priority of this process. It returns when Renew has
// not been called for holdTime, or when ctx is done.
func (p *Protector) protect(ctx context.Context) {
	lockOrWarn(p.log)
	defer func() { _ = unix.Munlockall() }() // If this fails, the memory was not locked.
	defer p.setPriority(false)
	// Use a standard Go timer instead of one from the clock package. A standard timer also
	// wakes the Go runtime's sysmon thread, which has to run so that busy goroutines are
	// preempted.
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	var b budget
	checked, used := time.Now(), cpuTime()
	for renewed := checked; checked.Sub(renewed) < holdTime; {
		now, total := time.Now(), cpuTime()
		allowed := b.charge(total-used, now.Sub(checked))
		checked, used = now, total
		p.setPriority(allowed && !p.fixed && !p.messagingd.couldBeStarved())
		select {
		case <-p.renewed:
			renewed = now
		default:
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (p *Protector) setPriority(raised bool) {
	if raised == p.raised {
		return
	}
	err := setRealTime(raised)
	switch {
	case err == nil:
		p.raised = raised
		p.log.Debug("changed the scheduling policy", "real_time", raised)
	case raised:
		_ = setRealTime(false) // The priority of some threads may have changed.
		if p.fixed = errors.Is(err, unix.EPERM); p.fixed {
			p.log.Warn("cannot enable real-time scheduling; the watchdog may reset this node if the machine is overloaded",
				"error", err, "remedy", "start the daemon through its systemd unit")
		}
	}
}

// cpuTime returns the CPU time that this process has used, not counting its children.
func cpuTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // This clock always exists.
	return time.Duration(t.Nano())
}

// A listener is the process that listens on a Unix socket.
type listener struct {
	socket string
	pid    int // 0 if unknown
}

// couldBeStarved reports whether this process, at real-time priority, could starve the listening process of CPU time.
// That is the case if the listening process exists, and its priority does not exceed the priority that a [Protector]
// sets.
func (l *listener) couldBeStarved() bool {
	if l.pid == 0 {
		l.pid = pidBehind(l.socket)
	}
	if l.pid == 0 {
		return false
	}
	attr, err := unix.SchedGetAttr(l.pid, 0)
	if err != nil {
		l.pid = 0 // The process has exited. The next call looks up the new listening process.
		return false
	}
	return attr.Priority <= priority
}

// pidBehind returns the ID of the process that listens on a socket, or 0 if there is none.
func pidBehind(socket string) int {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0
	}
	defer func() { _ = unix.Close(fd) }()
	if unix.Connect(fd, &unix.SockaddrUnix{Name: socket}) != nil {
		return 0
	}
	cred, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0
	}
	return int(cred.Pid)
}
