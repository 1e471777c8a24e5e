// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/daemon"
)

// Timeouts of the supervisor.
const (
	readyWait    = 10 * time.Second       // how long to wait for a daemon to be ready before starting the next
	firstBackoff = 100 * time.Millisecond // delay before the first restart
	lastBackoff  = 5 * time.Second
	steadyAfter  = 10 * time.Second // the backoff is reset once a daemon has run this long
	hangLimit    = 15 * time.Second // a daemon that sends no watchdog ping for this long is killed
	// killGrace is how long a daemon other than crmd may take to stop after SIGTERM. It must be longer than the value
	// of lrmd's --grace option.
	killGrace = 15 * time.Second
)

// A supervisor starts the daemons in order and stops them in reverse order.
type supervisor struct {
	children    []*child
	log         *prefixer
	stopTimeout time.Duration
	runDir      string
}

// A child is one supervised daemon. It is restarted whenever it exits, until the
// supervisor stops it.
type child struct {
	name, path  string
	args        []string
	log         *prefixer
	notify      *notifySocket
	gracePeriod time.Duration // time between SIGTERM and SIGKILL
	hangLimit   time.Duration // maximum time between watchdog pings

	stop  chan struct{} // closed to stop the child permanently
	final chan struct{} // closed when the daemon exits with a code that forbids a restart
	done  chan struct{} // closed when supervise has returned
}

func (s *supervisor) add(name, path string, args []string) {
	gracePeriod := killGrace
	if name == "crmd" {
		gracePeriod = s.stopTimeout
	}
	limit := hangLimit
	switch name { // these limits match the systemd units
	case "crmd":
		limit = 20 * time.Second
	case "messagingd":
		limit = 30 * time.Second
	}
	s.children = append(s.children, &child{
		name: name, path: path, args: args, log: s.log, gracePeriod: gracePeriod, hangLimit: limit,
		stop: make(chan struct{}), final: make(chan struct{}), done: make(chan struct{}),
	})
}

// run starts the children, waits until ctx ends, and stops them.
func (s *supervisor) run(ctx context.Context) error {
	var started []*child
	var err error
	for _, c := range s.children {
		if c.notify, err = listenNotify(s.runDir, c.name); err != nil {
			break
		}
		started = append(started, c)
		go c.supervise()
		if !c.awaitReady(ctx) {
			break
		}
	}
	if err == nil {
		s.log.logf("run", "all daemons are started")
		<-ctx.Done()
	}
	s.log.logf("run", "stopping")
	for _, c := range slices.Backward(started) {
		close(c.stop)
		<-c.done
		c.notify.close()
	}
	return err
}

// awaitReady waits until the child is ready or readyWait has passed. It returns false if ctx ends first.
func (c *child) awaitReady(ctx context.Context) bool {
	late := time.NewTimer(readyWait)
	defer late.Stop()
	select {
	case <-c.notify.ready:
	case <-c.final:
	case <-late.C:
		c.log.logf(c.name, "the daemon is not ready yet; starting the next daemon anyway")
	case <-ctx.Done():
		return false
	}
	return true
}

// supervise runs a daemon and restarts it after each exit. It returns when the supervisor stops
// the daemon. A daemon that exits with daemon.ExitFinal is not restarted.
func (c *child) supervise() {
	defer close(c.done)
	// Lock this goroutine to its OS thread to keep the thread alive. Linux ties the parent-death signal to the thread
	// that forked the child. If that thread exits, the child gets the signal, even if the parent process keeps running.
	// That signal would kill the daemon.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	wait := firstBackoff
	for {
		began := time.Now()
		err := c.runOnce()
		select {
		case <-c.stop:
			return
		default:
		}
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == daemon.ExitFinal {
			c.log.logf(c.name, "the daemon exited and will not be restarted: see its last log lines for the reason, "+
				"then restart quorate run")
			close(c.final)
			<-c.stop
			return
		}
		if time.Since(began) > steadyAfter {
			wait = firstBackoff
		}
		c.log.logf(c.name, "the daemon exited (%v); restarting it in %v", describe(err), wait)
		select {
		case <-c.stop:
			return
		case <-time.After(wait):
		}
		wait = min(2*wait, lastBackoff)
	}
}

// runOnce runs the child until it exits. It terminates the child if asked to, or
// if the child hangs.
func (c *child) runOnce() error {
	cmd := exec.Command(c.path, c.args...)
	out := c.log.writer(c.name)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+c.notify.path, "WATCHDOG_PID=",
		"WATCHDOG_USEC="+strconv.FormatInt(c.hangLimit.Microseconds(), 10))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	// Do not wait long for the output pipe to close, because agents inherit the pipe and
	// may outlive the daemon.
	cmd.WaitDelay = 100 * time.Millisecond
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() { c.stopOnDemand(cmd.Process, ended) })
	wg.Go(func() { c.killIfHung(cmd.Process, ended) })
	err := cmd.Wait()
	close(ended)
	wg.Wait()
	out.flush()
	if errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return err
}

func (c *child) stopOnDemand(p *os.Process, ended <-chan struct{}) {
	select {
	case <-ended:
		return
	case <-c.stop:
	}
	_ = p.Signal(syscall.SIGTERM)
	late := time.NewTimer(c.gracePeriod)
	defer late.Stop()
	select {
	case <-ended:
	case <-late.C:
		c.log.logf(c.name, "killing the daemon because it did not stop within %v", c.gracePeriod)
		_ = p.Kill()
	}
}

// killIfHung kills a daemon that stops sending watchdog pings, as systemd's WatchdogSec does. It measures the silence in
// ticks, so that a pause of the whole machine counts only once. The daemon could not send pings then either.
func (c *child) killIfHung(p *os.Process, ended <-chan struct{}) {
	// A healthy daemon pings every five ticks, so the first six ticks after a ping are timed together and never expire.
	const ticksPerLimit, firstTicks = 15, 6
	tick := c.hangLimit / ticksPerLimit
	timer := time.NewTimer(firstTicks * tick)
	defer timer.Stop()
	for silent := 0; silent <= ticksPerLimit; {
		select {
		case <-ended:
			return
		case <-c.stop:
			return
		case <-c.notify.alive:
			silent = 0
			timer.Reset(firstTicks * tick)
		case <-timer.C:
			silent = max(silent+1, firstTicks)
			timer.Reset(tick)
		}
	}
	c.log.logf(c.name, "killing the daemon because it has not sent a watchdog ping for %v", c.hangLimit)
	_ = p.Kill()
}

func describe(err error) string {
	if err == nil {
		return "exit status 0"
	}
	return err.Error()
}
