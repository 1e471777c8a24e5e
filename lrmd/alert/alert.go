// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alert

import (
	"bytes"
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
	"github.com/quorate/quorate/internal/launch"
	"github.com/quorate/quorate/lrmd"
)

// maxRunning limits how many alert agents run at once, so that a burst of events cannot
// overload the machine.
const maxRunning = 64

// maxWaiting limits how many alerts can be queued.
const maxWaiting = 4096

// A Runner runs alert agents.
type Runner struct {
	env        []string
	log        *slog.Logger
	exec       exec.Runner
	runSlots   *semaphore.Weighted
	queueSlots *semaphore.Weighted                 // counts running and queued alerts
	user       func() (*syscall.Credential, error) // returns the user that agents run as
}

// New returns a Runner that adds env to the environment of every agent.
func New(env []string, clk clock.Clock, log *slog.Logger) *Runner {
	return &Runner{
		env:        env,
		log:        log,
		exec:       exec.Runner{Clock: clk},
		runSlots:   semaphore.NewWeighted(maxRunning),
		queueSlots: semaphore.NewWeighted(maxRunning + maxWaiting),
		user:       credential,
	}
}

// Start runs an alert agent in the background. It queues the alert if too many agents are
// running.
func (r *Runner) Start(a lrmd.Alert) error {
	cmd, err := r.command(a)
	if err != nil {
		return err
	}
	if !r.queueSlots.TryAcquire(1) {
		return fmt.Errorf("%w: %d alerts are waiting to run", lrmd.ErrBusy, maxWaiting)
	}
	go func() {
		defer r.queueSlots.Release(1)
		_ = r.runSlots.Acquire(context.Background(), 1) // cannot fail with a background context
		defer r.runSlots.Release(1)
		out := r.exec.Run(context.Background(), cmd)
		if out.Err != nil || out.TimedOut || out.Code != 0 || out.Signal != 0 {
			r.log.Warn("alert agent failed", "alert", a.ID, "agent", a.Path,
				"exit_code", out.Code, "timed_out", out.TimedOut, "error", out.Err, "stderr", lastLine(out.Stderr))
		}
	}()
	return nil
}

// Run runs an alert agent in the same way as [Runner.Start], but does so at once and waits for the outcome.
func (r *Runner) Run(ctx context.Context, a lrmd.Alert) (exec.Outcome, error) {
	cmd, err := r.command(a)
	if err != nil {
		return exec.Outcome{}, err
	}
	return r.exec.Run(ctx, cmd), nil
}

// command returns the command that delivers an alert.
func (r *Runner) command(a lrmd.Alert) (exec.Command, error) {
	if !filepath.IsAbs(a.Path) || a.Timeout <= 0 {
		return exec.Command{}, fmt.Errorf("%w: alert %s needs an absolute agent path and a positive timeout, got %q and %v",
			lrmd.ErrInvalid, a.ID, a.Path, a.Timeout)
	}
	as, err := r.user()
	if err != nil {
		return exec.Command{}, err
	}
	env := slices.Clone(r.env)
	for k, v := range a.Env {
		env = append(env, k+"="+v)
	}
	argv := launch.Indirectly(a.Path)
	return exec.Command{Path: argv[0], Args: argv[1:], Env: env, Timeout: a.Timeout, User: as}, nil
}

// maxLoggedOutput limits how many bytes of a failed agent's output are logged.
const maxLoggedOutput = 256

// lastLine returns the end of the last line of a program's output.
func lastLine(output []byte) string {
	output = bytes.TrimSpace(output)
	line := output[bytes.LastIndexByte(output, '\n')+1:]
	return string(line[max(0, len(line)-maxLoggedOutput):])
}

// credential returns the credentials of the daemons' user. It returns nil if this process
// is not root and therefore cannot switch users.
func credential() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil //nolint:nilnil // nil means the current user
	}
	u, err := user.Lookup(ipc.UserName)
	if err != nil {
		return nil, fmt.Errorf("alert: look up user %s to run alert agents: %w", ipc.UserName, err)
	}
	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if err1 != nil || err2 != nil {
		return nil, fmt.Errorf("alert: user %s has an invalid UID %q or GID %q", ipc.UserName, u.Uid, u.Gid)
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
}
