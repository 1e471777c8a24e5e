// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	pulseRootVariable = "QUORATE_TEST_PULSE_ROOT"
	ticksPerInterval  = 15
)

// runPulseChild acts as cibd. It executes and acknowledges one command for each line of its input.
func runPulseChild(root string) {
	e := &Env{Name: "cibd", Paths: Paths{Root: root}, Log: slog.New(slog.NewTextHandler(os.Stderr, nil))}
	commands := map[string]func(){
		"ready": func() { e.beginPulse(ticksPerInterval * pulseTick) },
		"ping":  e.pulse.beat,
		"stop":  e.pulse.end,
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		commands[lines.Text()]()
		fmt.Println("done")
	}
}

func TestOnlyDaemonThatMissesItsPingsIsKilled(t *testing.T) {
	if root := os.Getenv(pulseRootVariable); root != "" {
		runPulseChild(root)
		return
	}
	for _, c := range []struct {
		name     string
		commands string // The watcher ticks for one interval after each, of which the first tick sees the change.
		isKilled bool   // by one more tick
	}{
		{"hangs", "ready ping ping", true},
		{"hangs before its first ping", "ready", true},
		{"is starting", "ping", false},
		{"is stopping", "ready ping stop ping", false},
		{"was told to stop before it was ready", "stop ready", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var log strings.Builder
			ring := &Env{Paths: Paths{Root: t.TempDir()}, Log: slog.New(slog.NewTextHandler(&log, nil))}
			child, input, replies := startPulseChild(t, ring.Paths)
			watch := pulseWatch{}
			for command := range strings.FieldsSeq(c.commands) {
				fmt.Fprintln(input, command)
				if !replies.Scan() {
					t.Fatalf("the daemon died before the command %q:\n%s", command, &log)
				}
				for range ticksPerInterval {
					ring.checkPulses(watch)
				}
			}
			if info, err := os.Stat(ring.killSocket("cibd")); err == nil && info.Mode().Perm() != 0o600 {
				t.Errorf("other users can kill the daemon: %v", info.Mode())
			}
			if log.Len() > 0 {
				t.Errorf("the daemon was killed early:\n%s", &log)
			}
			ring.checkPulses(watch)
			_ = input.Close()
			_ = child.Wait() // the status is checked below
			status, _ := child.ProcessState.Sys().(syscall.WaitStatus)
			if got := status.Signal() == syscall.SIGKILL; got != c.isKilled || strings.Contains(log.String(), "daemon=cibd") != c.isKilled {
				t.Errorf("killed: %t, want %t; log:\n%s", got, c.isKilled, &log)
			}
			log.Reset()
			for range 2 * ticksPerInterval {
				ring.checkPulses(watch)
			}
			if log.Len() > 0 {
				t.Errorf("a daemon that has exited is reported:\n%s", &log)
			}
		})
	}
}

func startPulseChild(t *testing.T, p Paths) (child *exec.Cmd, input io.WriteCloser, replies *bufio.Scanner) {
	t.Helper()
	if err := os.MkdirAll(p.RunDir(), 0o750); err != nil {
		t.Fatal(err)
	}
	child = exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestOnlyDaemonThatMissesItsPingsIsKilled$", "-test.timeout="+time.Minute.String())
	child.Env = append(os.Environ(), pulseRootVariable+"="+p.Root)
	input, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := child.StdoutPipe()
	if err == nil {
		err = child.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	return child, input, bufio.NewScanner(output)
}
