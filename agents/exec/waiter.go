// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"errors"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

// These values of si_code mean that a signal killed the child. See sigaction(2).
const cldKilled, cldDumped = 2, 3

// groupPollMillis is the interval at which a killed process group is checked for
// surviving members.
const groupPollMillis = 20

var errTimeout = errors.New("the timeout has expired")

// A waiter waits for one process. It is not safe for concurrent use. It never kills a process that it has reaped,
// because an unrelated process may have reused the PID.
type waiter struct {
	p          *os.Process
	streams    *streams
	killGroups func(leader int) []int
	isWatched  bool // the exit of the process will make [streams.copyOutput] return
	reaped     bool
	killed     []int // the process groups that were killed
}

// supervise waits for the process, and kills it if the timeout expires or ctx is canceled. If the process
// turns out to have exited already, its real outcome is reported, even after the deadline.
func (w *waiter) supervise(ctx context.Context, ck clock.Clock, timeout time.Duration, out *Outcome) {
	ctx, stop := withTimeout(ctx, ck, timeout)
	defer stop()
	if w.await(ctx) {
		if recordExit(out, w.reap()); out.Signal == 0 {
			return
		}
	} else {
		out.TimedOut = errors.Is(context.Cause(ctx), errTimeout)
		out.Cancelled = !out.TimedOut
		w.kill()
	}
	if out.Stuck = w.survivesKill(ck); out.Stuck {
		out.Survivors = w.survivors()
	}
	if !w.reaped {
		go func() {
			awaitExit(w.p.Pid)
			w.reap()
		}()
	}
}

// withTimeout is like [context.WithTimeout], but uses the given clock and the cause errTimeout. A timeout of 0 never
// expires.
func withTimeout(ctx context.Context, ck clock.Clock, timeout time.Duration) (context.Context, func()) {
	if timeout <= 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := ck.AfterFunc(timeout, func() { cancel(errTimeout) })
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// await copies the output of the process until the process exits or ctx is done, and reports whether it has exited.
func (w *waiter) await(ctx context.Context) bool {
	defer context.AfterFunc(ctx, w.streams.interrupt)()
	for ctx.Err() == nil {
		if !w.isWatched {
			w.isWatched = true
			go func(pid int) {
				_, _ = peekExit(pid, 0) // hasExited repeats the call
				w.streams.interrupt()
			}(w.p.Pid)
		}
		if w.streams.copyOutput() {
			w.isWatched = false // A debugger can still hold back the exit status.
		}
		if w.hasExited() {
			return true
		}
	}
	return w.hasExited()
}

// peekExit waits for a child to exit, without reaping it.
func peekExit(pid, options int) (info unix.Siginfo, err error) {
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT|options, nil)
	}
	return info, err
}

// hasExited reports whether the process has exited, or another caller has reaped it.
func (w *waiter) hasExited() bool {
	info, err := peekExit(w.p.Pid, unix.WNOHANG)
	return err != nil || info.Signo != 0
}

// reap reaps the process once it has exited, and returns nil if another caller has done so. If the process died from a
// signal, reap first kills the rest of the process group. Otherwise, a surviving child could start the service after
// the cluster has stopped the resource.
func (w *waiter) reap() *os.ProcessState {
	if info, _ := peekExit(w.p.Pid, 0); info.Code == cldKilled || info.Code == cldDumped {
		w.kill()
	}
	w.reaped = true
	state, _ := w.p.Wait()
	return state
}

// kill kills the process together with the commands that it is running.
func (w *waiter) kill() { w.killed = append(w.killed, w.killGroups(w.p.Pid)...) }

// survivors returns the killed process groups that still have a living member.
func (w *waiter) survivors() []agents.Process {
	var alive []agents.Process
	for _, group := range w.killed {
		if p := (agents.Process{PID: group}); !slices.Contains(alive, p) && GroupSurvives(p) {
			alive = append(alive, p)
		}
	}
	return alive
}

func (w *waiter) groupSurvives() bool { return len(w.survivors()) > 0 }

// survivesKill waits for the killed process groups to exit. It reports whether a member is still
// alive after [UnkillableAfter].
func (w *waiter) survivesKill(ck clock.Clock) bool {
	ctx, stop := withTimeout(context.Background(), ck, UnkillableAfter)
	defer stop()
	if !w.reaped {
		if !w.await(ctx) {
			return true
		}
		w.reap()
	}
	// The killed process has exited, but one of its children may still be stuck.
	for w.groupSurvives() {
		if ctx.Err() != nil {
			return w.groupSurvives() // This process may have been paused since the last check.
		}
		_, _ = unix.Poll(nil, groupPollMillis)
	}
	return false
}

func recordExit(out *Outcome, state *os.ProcessState) {
	if state == nil {
		out.Err = errors.New("exec: the exit status is unknown because another caller reaped the process")
		return
	}
	ws, ok := state.Sys().(syscall.WaitStatus)
	if ok && ws.Signaled() {
		out.Signal = ws.Signal()
		return
	}
	out.Code = state.ExitCode()
}
