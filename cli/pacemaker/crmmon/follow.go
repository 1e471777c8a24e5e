// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/statusview"
)

// Timing of continuous updates.
const (
	settleTime    = 100 * time.Millisecond // changes within this time are shown as one update
	reconnectTime = 500 * time.Millisecond
)

// followStatus calls show with the current status. It does so once at the start, after each CIB
// change, and periodically. It keeps running while the cluster is unreachable. It returns when show
// fails or ctx ends.
func (o *options) followStatus(ctx context.Context, io *cli.IO, show func(*statusview.View, error) error) error {
	src, err := open(io)
	if err != nil {
		return o.fail(io, err)
	}
	defer src.close()
	changed := make(chan struct{}, 1)
	watchCtx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		watchCIB(watchCtx, src.store, func(cib.Change) error {
			select {
			case changed <- struct{}{}:
			default:
			}
			return nil
		})
	}()
	defer func() { cancel(); <-done }()
	for {
		v, err := src.view(ctx, o.show)
		if ctx.Err() != nil {
			return nil
		}
		if err := show(v, err); err != nil {
			return err
		}
		if !waitForChange(ctx, changed, o.interval) {
			return nil
		}
	}
}

// waitForChange waits for a change or for the interval to pass. It returns false if ctx ends first.
func waitForChange(ctx context.Context, changed <-chan struct{}, interval time.Duration) bool {
	tick := time.NewTimer(interval)
	defer tick.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-tick.C:
		return true
	case <-changed:
	}
	settle := time.NewTimer(settleTime)
	defer settle.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-settle.C:
		return true
	}
}

// watchCIB passes each CIB change to a callback until ctx ends. If the connection or the
// callback fails, watchCIB starts a new watch, which begins with a snapshot.
func watchCIB(ctx context.Context, store cib.Store, take func(cib.Change) error) {
	for ctx.Err() == nil {
		w, err := store.Watch(ctx)
		for err == nil {
			var c cib.Change
			if c, err = w.Next(ctx); err == nil {
				err = take(c)
			}
		}
		if w != nil {
			_ = w.Close()
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconnectTime):
		}
	}
}

// backgroundVariable is set in the environment of the process that --daemonize starts.
const backgroundVariable = "QUORATE_CRM_MON_BACKGROUND"

// startInBackground restarts the tool detached from the terminal and writes the new process's ID to the PID file.
func (o *options) startInBackground(io *cli.IO) error {
	if o.to == "" && o.agent == "" {
		return exit.Errorf(exit.Usage, "%s: --daemonize needs --output-to or --external-agent", o.request[0])
	}
	self, err := os.Executable()
	if err != nil {
		return exit.Errorf(exit.OSErr, "%w", err)
	}
	cmd := exec.Command(self)
	cmd.Args = o.request
	cmd.Env = append(os.Environ(), backgroundVariable+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return exit.Errorf(exit.OSErr, "%s: cannot start in the background: %w", o.request[0], err)
	}
	pid := cmd.Process.Pid
	if err := writePID(o.pidFile, pid); err != nil {
		return errors.Join(exit.Errorf(exit.CantCreat, "%s: %w", o.request[0], err), cmd.Process.Kill())
	}
	return cmd.Process.Release()
}

// writePID writes a process ID to a newly created file. It first removes any file or symbolic link that already
// exists at the path. The default path is in /tmp, so another user could have created a file or link there.
func writePID(path string, pid int) error {
	flags := os.O_WRONLY | os.O_CREATE | os.O_EXCL
	switch st, err := os.Lstat(path); {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	case st.Mode().IsRegular() || st.Mode()&os.ModeSymlink != 0:
		if err := os.Remove(path); err != nil {
			return err
		}
	default:
		flags = os.O_WRONLY | syscall.O_NOFOLLOW // the path is a device, such as /dev/null
	}
	f, err := os.OpenFile(path, flags, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, pid)
	return errors.Join(err, f.Close())
}
