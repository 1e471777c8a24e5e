// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd/link"
)

// initEnv is a file of environment variables for a container, with one NAME=VALUE per
// line.
const initEnv = "/etc/pacemaker/pcmk-init.env"

// AsFirstProcess is the main function of the program when it runs as PID 1 of a container. It starts the daemon as a
// child process and returns the daemon's exit code. The daemon itself cannot be PID 1, because PID 1 must reap all
// orphaned processes. If the daemon reaped every process, it would also consume the exit statuses of the agents, and
// the executor needs those statuses.
func AsFirstProcess() int {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGCHLD)
	daemon, err := startChild()
	if err != nil {
		fmt.Fprintln(os.Stderr, "remoted:", err)
		return 1
	}
	for {
		if s := <-signals; s != syscall.SIGCHLD {
			_ = daemon.Signal(s) // the daemon may have just exited
		}
		for {
			var how syscall.WaitStatus
			pid, _ := syscall.Wait4(-1, &how, syscall.WNOHANG, nil)
			if pid == daemon.Pid {
				return how.ExitStatus()
			}
			if pid <= 0 {
				break
			}
		}
	}
}

func startChild() (*os.Process, error) {
	// Treat a restart of the container as a reboot. The container's /run directory might have survived the
	// restart, so delete the state that a reboot would have erased.
	tree := paths.Tree{Root: os.Getenv(paths.RootVariable)}
	holdErr := link.WriteHold(tree.RemoteHold(), link.Hold{})
	if err := errors.Join(holdErr, os.RemoveAll(filepath.Join(tree.RunDir(), "remoted"))); err != nil {
		return nil, err
	}
	text, _ := os.ReadFile(initEnv) // most images do not have this file
	for line := range strings.Lines(string(text)) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if _, set := os.LookupEnv(name); ok && !set && !strings.HasPrefix(name, "#") {
			if err := os.Setenv(name, strings.Trim(value, `"'`)); err != nil {
				return nil, fmt.Errorf("%s: %w", initEnv, err)
			}
		}
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.StartProcess(self, os.Args, &os.ProcAttr{Files: []*os.File{os.Stdin, os.Stdout, os.Stderr}})
}
