// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/launch"
)

// MaxChecks is the maximum number of checks in one run.
const MaxChecks = 32

// A Check is one heuristic. It is either a program to run, with its arguments, or a list of
// addresses to ping. At least one of the addresses must answer.
type Check struct {
	Name  string
	Argv  []string
	Pings []netip.Addr
}

// Exec creates a check from a command line. Words are separated by blanks, and quotes
// and backslashes work as in a shell. No other shell syntax is supported.
func Exec(name, line string) (Check, error) {
	argv, err := splitWords(line)
	if err == nil && (len(argv) == 0 || !strings.HasPrefix(argv[0], "/")) {
		err = errors.New("the command must start with the full path of a program")
	}
	if err != nil {
		return Check{}, fmt.Errorf("heuristics: exec_%s: %w", name, err)
	}
	return Check{Name: name, Argv: argv}, nil
}

// Ping creates a check that passes if any of the given addresses answers an echo request.
func Ping(name, addrs string) (Check, error) {
	c := Check{Name: name}
	for w := range strings.FieldsSeq(addrs) {
		a, err := netip.ParseAddr(w)
		if err != nil {
			return Check{}, fmt.Errorf("heuristics: ping_%s: %w", name, err)
		}
		c.Pings = append(c.Pings, a.Unmap())
	}
	if len(c.Pings) == 0 {
		return Check{}, fmt.Errorf("heuristics: ping_%s needs at least one IP address", name)
	}
	return c, nil
}

// splitWords splits a command line.
func splitWords(line string) (out []string, err error) {
	var word strings.Builder
	in, quote := false, rune(0)
	escaped := false
	for _, r := range line {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, in = true, true
		case quote != 0:
			if r == quote {
				quote = 0
			} else {
				word.WriteRune(r)
			}
		case r == '"' || r == '\'':
			quote, in = r, true
		case r == ' ' || r == '\t':
			if in {
				out = append(out, word.String())
				word.Reset()
				in = false
			}
		default:
			word.WriteRune(r)
			in = true
		}
	}
	if quote != 0 || escaped {
		return nil, errors.New("the command has an unterminated quote or ends with a backslash")
	}
	if in {
		out = append(out, word.String())
	}
	return out, nil
}

// A Runner runs a node's heuristics, which are health checks.
type Runner struct {
	Checks []Check
	Log    *slog.Logger
	// Probe checks that one address answers. If it is nil, Echo is used.
	Probe func(ctx context.Context, addr netip.Addr) error

	running atomic.Int32 // the number of checks that have not returned
}

// maxRunning limits the number of unfinished checks. Unfinished checks can pile up over time, because a program that is
// blocked in uninterruptible I/O cannot be killed at the timeout.
const maxRunning = 4 * MaxChecks

// Run runs all checks with the given timeout and reports whether all of them passed. It does not wait for a check that
// ignores the timeout.
func (r *Runner) Run(ctx context.Context, limit time.Duration) bool {
	if r.running.Load() >= maxRunning {
		r.Log.Warn("heuristics failed because too many earlier checks are still hung; inspect the storage that those checks use")
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel() // After a failure, the remaining results do not matter.
	results := make(chan error, len(r.Checks))
	for _, c := range r.Checks {
		r.running.Add(1)
		go func() {
			defer r.running.Add(-1)
			err := r.runCheck(ctx, c)
			if err != nil && ctx.Err() == nil {
				r.Log.Warn("heuristic failed", "name", c.Name, "error", err)
			}
			results <- err
		}()
	}
	for range r.Checks {
		select {
		case err := <-results:
			if err != nil {
				return false
			}
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (r *Runner) runCheck(ctx context.Context, c Check) error {
	if len(c.Argv) > 0 {
		return execute(ctx, c.Argv)
	}
	probe := r.Probe
	if probe == nil {
		probe = Echo
	}
	answers := make(chan error, len(c.Pings))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, a := range c.Pings {
		go func() { answers <- probe(ctx, a) }()
	}
	var errs []error
	for range c.Pings {
		err := <-answers
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// execute runs a program in its own process group, which is killed when ctx is done.
func execute(ctx context.Context, argv []string) error {
	if _, err := exec.LookPath(argv[0]); err != nil {
		return fmt.Errorf("heuristics: %w", err)
	}
	line := launch.Indirectly(argv...)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("heuristics: %s: %w", argv[0], err)
	}
	// Reset the program's scheduling policy, because it must not inherit the daemon's
	// real-time priority. Ignore errors, because the program may already have exited.
	_ = unix.SchedSetAttr(cmd.Process.Pid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}, 0)
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("heuristics: %s: %w", argv[0], err)
	}
	return nil
}
