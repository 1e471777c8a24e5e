// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heuristics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

func TestCommandLinesAreSplitIntoWords(t *testing.T) {
	for _, tc := range []struct{ line, want string }{
		{"/bin/true", "[\"/bin/true\"] <nil>"},
		{"/bin/echo a  'b c' \"d \\\" e\" f\\ g '' 'x'y", "[\"/bin/echo\" \"a\" \"b c\" \"d \\\" e\" \"f g\" \"\" \"xy\"] <nil>"},
		{"true", "[] heuristics: exec_n: the command must start with the full path of a program"},
		{"", "[] heuristics: exec_n: the command must start with the full path of a program"},
		{"/bin/echo 'x", "[] heuristics: exec_n: the command has an unterminated quote or ends with a backslash"},
		{"/bin/echo x\\", "[] heuristics: exec_n: the command has an unterminated quote or ends with a backslash"},
	} {
		c, err := Exec("n", tc.line)
		if got := fmt.Sprintf("%q %v", c.Argv, err); got != tc.want {
			t.Errorf("%s: %s", tc.line, got)
		}
	}
	for _, bad := range []string{"", "gateway", "192.0.2.1 x"} {
		if _, err := Ping("gw", bad); err == nil {
			t.Errorf("ping node %q is accepted", bad)
		}
	}
}

func check(t *testing.T, line string) Check {
	t.Helper()
	c, err := Exec(line, line)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAllChecksMustPass(t *testing.T) {
	group, err := Ping("gw", "192.0.2.1 192.0.2.2")
	if err != nil {
		t.Fatal(err)
	}
	only := func(up string) func(context.Context, netip.Addr) error {
		return func(_ context.Context, a netip.Addr) error {
			if a.String() == up {
				return nil
			}
			return errors.New("silent")
		}
	}
	for _, tc := range []struct {
		name   string
		checks []Check
		up     string
		want   bool
	}{
		{"none", nil, "", true},
		{"one passes", []Check{check(t, "/bin/true")}, "", true},
		{"one fails", []Check{check(t, "/bin/true"), check(t, "/bin/false")}, "", false},
		{"no such program", []Check{check(t, "/nonexistent")}, "", false},
		{"one of the group answers", []Check{group, check(t, "/bin/true")}, "192.0.2.2", true},
		{"none of the group answers", []Check{group}, "192.0.2.3", false},
	} {
		r := Runner{Checks: tc.checks, Log: slog.New(slog.DiscardHandler), Probe: only(tc.up)}
		if got := r.Run(t.Context(), 10*time.Second); got != tc.want {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}

// A program that hangs must fail at the timeout and be killed along with its children.
func TestHungCheckIsKilledAtTimeout(t *testing.T) {
	// The script's child process holds a pipe open, so reading the pipe returns EOF only after the
	// child has died.
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := os.OpenFile(fifo, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = pipe.Close() }()
	script := filepath.Join(t.TempDir(), "hang")
	if err := os.WriteFile(script, []byte("#!/bin/sh\nsleep 30 >"+fifo+" &\nwait\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := pipe.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	r := Runner{Checks: []Check{check(t, script)}, Log: slog.New(slog.DiscardHandler)}
	if r.Run(t.Context(), 200*time.Millisecond) {
		t.Error("the hung check passed")
	}
	if _, err := io.ReadAll(pipe); err != nil {
		t.Errorf("the check or its child kept running: %v", err)
	}
}

func TestLoopbackAddressAnswersEchoRequest(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("echo requests may need privilege here")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := Echo(ctx, netip.MustParseAddr("127.0.0.1")); err != nil {
		t.Error(err)
	}
}

func TestPingFailsForUnreachableAddress(t *testing.T) {
	// Lock this goroutine to its thread, and deliberately never unlock it. Go then destroys the thread when the
	// test ends, which also removes the network namespace that the test creates.
	runtime.LockOSThread()
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		t.Skipf("cannot create a network namespace: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := Echo(ctx, netip.MustParseAddr("198.51.100.254")); err == nil {
		t.Error("Echo succeeded in an empty network namespace")
	}
}
