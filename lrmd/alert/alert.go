// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alert

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
)

// most bounds the agents that run at once: a burst of events must not take the machine.
const most = 64

// mostWaiting bounds the events that wait for their turn.
const mostWaiting = 4096

// A Runner runs alert agents.
type Runner struct {
	env  []string
	log  *slog.Logger
	exec exec.Runner
	free *semaphore.Weighted
	room *semaphore.Weighted                 // for those that run or wait
	user func() (*syscall.Credential, error) // whom they run as
}

// New returns a runner whose agents have env in their environment.
func New(env []string, clk clock.Clock, log *slog.Logger) *Runner {
	return &Runner{env: env, log: log, exec: exec.Runner{Clock: clk}, free: semaphore.NewWeighted(most), room: semaphore.NewWeighted(most + mostWaiting), user: credential}
}

// Start starts an agent, or queues it.
func (r *Runner) Start(a lrmd.Alert) error {
	if !filepath.IsAbs(a.Path) || a.Timeout <= 0 {
		return fmt.Errorf("%w: alert %s needs the whole path of its agent and a timeout, it has %q and %v", lrmd.ErrInvalid, a.ID, a.Path, a.Timeout)
	}
	as, err := r.user()
	if err != nil {
		return err
	}
	if !r.room.TryAcquire(1) {
		return fmt.Errorf("%w: %d alerts wait", lrmd.ErrBusy, mostWaiting)
	}
	env := slices.Clone(r.env)
	for k, v := range a.Env {
		env = append(env, k+"="+v)
	}
	go func() {
		defer r.room.Release(1)
		_ = r.free.Acquire(context.Background(), 1) // fails only with its context
		defer r.free.Release(1)
		out := r.exec.Run(context.Background(), exec.Command{Path: a.Path, Env: env, Timeout: a.Timeout, User: as})
		if out.Err != nil || out.TimedOut || out.Code != 0 || out.Signal != 0 {
			r.log.Warn("alert agent failed", "alert", a.ID, "agent", a.Path, "exit_code", out.Code, "timed_out", out.TimedOut, "error", out.Err)
		}
	}()
	return nil
}

// credential is the daemons' user; nil where this process is no other's master.
func credential() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil //nolint:nilnil // no other user is a valid answer
	}
	u, err := user.Lookup(ipc.UserName)
	if err != nil {
		return nil, fmt.Errorf("alert: agents run as user %s: %w", ipc.UserName, err)
	}
	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err1 != nil || err2 != nil {
		return nil, fmt.Errorf("alert: user %s has the ids %q and %q", ipc.UserName, u.Uid, u.Gid)
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
}
