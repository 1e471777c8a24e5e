// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"cmp"
	"context"
	"syscall"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

const (
	// KeepOutput is the default number of bytes kept from the end of each output stream.
	KeepOutput = 64 << 10
	// UnkillableAfter is how long a killed process may take to exit before it is
	// abandoned.
	UnkillableAfter = 5 * time.Second
)

// A Command is a program to run.
type Command struct {
	Path string
	Args []string // command-line arguments, without the program name
	Env  []string
	// Dir is the working directory. If it is empty, missing or inaccessible, the program
	// runs in /.
	Dir string
	// Stdin is the program's standard input. If it is nil, the program reads from
	// /dev/null.
	Stdin   []byte
	Timeout time.Duration // 0 means no timeout
	// Deadline is the time on the [clock.Boottime] clock at which the program is killed, or 0 for no deadline. If the
	// program starts late, the Timeout expires later too, but the Deadline does not move. A program that starts after
	// the deadline is killed before it receives its standard input.
	Deadline time.Duration
	// User is the user to run the program as. If it is nil, the current user is used.
	User *syscall.Credential
	// Keep is the number of bytes kept from the end of each output stream. The default is
	// [KeepOutput].
	Keep int
	// The Started callback receives the new process before Run waits for the process.
	Started func(agents.Process)
	// If the Subreaper field is set, the program runs as the child of a subreaper process. The timeout is
	// then measured with the runtime clock instead of the Runner's clock.
	Subreaper *agents.Subreaper
}

// An Outcome describes how a program ended. At most one of Err, Signal, TimedOut and
// Cancelled is set. If none of them is set, the program exited normally and Code is its
// exit code.
type Outcome struct {
	Code   int            // exit code, if the program exited normally
	Signal syscall.Signal // signal that killed the program; not set if Run itself sent the signal
	// Err says why the program could not be started. If the system is short of memory, processes or file descriptors,
	// Run first retries for half of the timeout, and only then sets Err.
	Err error
	// TimedOut and Cancelled report that the process group was killed because the timeout
	// expired or the context was canceled.
	TimedOut, Cancelled bool
	// Stuck is set if the process or one of its children survived SIGKILL for longer than
	// [UnkillableAfter].
	Stuck bool
	// If Stuck is set, Survivors lists the process groups that could not be killed.
	Survivors      []agents.Process
	Stdout, Stderr []byte
	Started, Ended time.Time
}

// A Runner runs programs. The zero value is ready to use, and it is safe for concurrent
// use.
type Runner struct {
	// Clock measures timeouts. If it is nil, the runtime clock is used.
	Clock clock.Clock
}

// Run runs the program and waits for it to finish.
func (r Runner) Run(ctx context.Context, c Command) Outcome {
	ck := r.Clock
	if ck == nil {
		ck = clock.Runtime()
	}
	if c.Subreaper != nil && canServe.Load() && ctx.Err() == nil {
		if out, ok := runBelowSubreaper(ctx, ck, c); ok {
			return out
		}
		// The subreaper could not be started, for example for lack of memory. A missing subreaper is not a
		// sufficient reason to fail a stop action, so run the program without a subreaper.
	}
	return runChild(ctx, ck, c, killTree)
}

// runChild runs the program as a direct child of this process. The last argument is a function that kills the
// program if necessary. That function must return the IDs of the process groups that it has killed.
func runChild(ctx context.Context, ck clock.Clock, c Command, kill func(leader int) []int) Outcome {
	out := Outcome{Started: ck.Wall()}
	if err := ctx.Err(); err != nil {
		out.Cancelled, out.Ended = true, out.Started
		return out
	}
	preventInheritance()
	s, p, err := startWithRetry(ctx, ck, c)
	if err != nil {
		out.Cancelled, out.Ended = ctx.Err() != nil, ck.Wall()
		if !out.Cancelled {
			out.Err = err
		}
		return out
	}
	if c.Timeout > 0 {
		c.Timeout = max(c.Timeout-s.waited, time.Millisecond)
	}
	left := c.Deadline - clock.Boottime().Now()
	isLate := c.Deadline > 0 && left <= 0
	if isLate {
		kill(p.Pid)
	} else if c.Deadline > 0 {
		c.Timeout = min(cmp.Or(c.Timeout, left), left)
	}
	resetOOMScore(p.Pid)
	if c.Started != nil {
		c.Started(agents.Process{PID: p.Pid, Start: StartTime(p.Pid)})
	}
	s.writeInput(c.Stdin)
	w := &waiter{p: p, streams: s, killGroups: kill, isWatched: s.watch(p)}
	w.supervise(ctx, ck, c.Timeout, &out)
	if isLate && !out.Cancelled {
		out.Signal, out.TimedOut = 0, true
	}
	out.Stdout, out.Stderr = s.finish()
	out.Ended = ck.Wall()
	return out
}
