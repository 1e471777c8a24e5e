// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"bufio"
	"context"
	"errors"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/realtime"
)

const (
	// If the system is temporarily short of resources, starting a program is retried with
	// exponential backoff.
	minBackoff, maxBackoff = 20 * time.Millisecond, time.Second
	// defaultRetryLimit is how long to keep trying to start a program that has no timeout.
	defaultRetryLimit = 10 * time.Second
)

// startWithRetry starts a program. It retries after transient errors for at most half of
// the program's timeout.
func startWithRetry(ctx context.Context, ck clock.Clock, c Command) (*streams, *os.Process, error) {
	retryLimit := c.Timeout / 2
	if c.Timeout <= 0 {
		retryLimit = defaultRetryLimit
	}
	var waited time.Duration
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		s, p, err := start(c)
		if err == nil {
			s.waited = waited
			return s, p, nil
		}
		waited += pause
		if !isTransient(err) || waited > retryLimit {
			return nil, nil, err
		}
		t := ck.NewTimer(pause)
		select {
		case <-t.C():
		case <-ctx.Done():
			t.Stop()
			return nil, nil, err
		}
	}
}

// isTransient reports whether starting a program failed for a temporary reason, such as a
// lack of memory.
func isTransient(err error) bool {
	switch errno, _ := Errno(err); errno {
	case syscall.EAGAIN, syscall.ENOMEM, syscall.EMFILE, syscall.ENFILE, syscall.ETXTBSY, syscall.EINTR:
		return true
	}
	return false
}

func start(c Command) (*streams, *os.Process, error) {
	s, err := openStreams(c)
	if err != nil {
		return nil, nil, err
	}
	defer s.closeChild()
	dir := c.Dir
	if unix.Access(dir, unix.X_OK) != nil {
		dir = "/"
	}
	p, err := s.startIn(dir, c)
	if err != nil && dir != "/" {
		// The kernel returns the same error whether the working directory or the program is missing. In case the
		// working directory is the problem, try again with "/" as the working directory.
		p, err = s.startIn("/", c)
	}
	if err != nil {
		s.closePipes()
		return nil, nil, err
	}
	return s, p, nil
}

func (s *streams) startIn(dir string, c Command) (*os.Process, error) {
	args := append([]string{c.Path}, c.Args...)
	attr := &os.ProcAttr{
		Dir: dir, Env: c.Env, Files: s.child[:],
		Sys: &syscall.SysProcAttr{Setsid: true, Credential: c.User},
	}
	p, err := realtime.StartProcess(c.Path, args, attr)
	if errors.Is(err, syscall.ENOEXEC) && isPlainScript(c.Path) {
		return realtime.StartProcess(shell, append([]string{shell}, args...), attr)
	}
	return p, err
}

// shell is the interpreter for scripts that have no "#!" line. execvp(3) falls back to the
// same shell.
const shell = "/bin/sh"

// isPlainScript reports whether a file looks like a shell script that has at least one command. A file without commands
// is rejected because it might be a truncated agent. The shell would run such a file and exit with code 0, so every
// action would appear to succeed. A file is also rejected if it has a misplaced "#!" line that names another
// interpreter.
func isPlainScript(path string) bool {
	f, err := os.Open(path) //nolint:gosec // The caller was about to execute this file.
	if err != nil {
		return false
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line := strings.TrimSpace(strings.TrimPrefix(lines.Text(), "\ufeff"))
		interpreter, namesInterpreter := strings.CutPrefix(line, "#!")
		switch {
		case strings.ContainsRune(line, 0) || namesInterpreter && strings.TrimSpace(interpreter) != shell:
			return false
		case line != "" && line[0] != '#':
			return true
		}
	}
	return false
}
