// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"log/slog"
	"os"
	osexec "os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that the stop of a oneshot service fails only if an ExecStop= or ExecStopPost= command fails.
// It uses the real systemd. All units are stopped concurrently, as they are when a node goes into standby. The
// daemon reload that follows one unit's stop therefore happens while other units are still stopping.
func TestRealOneshotStopFailsOnlyIfStopCommandFails(t *testing.T) {
	if _, err := os.Stat("/run/systemd/private"); err != nil || os.Geteuid() != 0 {
		t.Skip("this test needs root and a running systemd")
	}
	const (
		leftover = "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep 1000 &'\nTimeoutStopSec=3\n"
		reload   = "/bin/systemctl daemon-reload\n"
	)
	units := []struct {
		name, text string
		want       agents.ExitCode
	}{
		{"clean", "ExecStop=/bin/true", agents.OK},
		{"leftover", leftover + "ExecStop=/bin/true", agents.OK},
		{"post", "ExecStop=/bin/true\nExecStopPost=/bin/false", agents.GenericError},
		{"post-missing", "ExecStop=/bin/true\nExecStopPost=/nonexistent", agents.GenericError},
		{"post-hanging", "ExecStop=/bin/true\nExecStopPost=/bin/sleep 1000\nTimeoutStopSec=3", agents.GenericError},
		{"post-reloaded", "ExecStop=" + reload + "ExecStopPost=" + reload + "ExecStopPost=/bin/false", agents.GenericError},
		{"only-post", "ExecStopPost=/bin/false", agents.GenericError},
		{"leftover-bad-post", leftover + "ExecStop=/bin/true\nExecStopPost=/bin/false", agents.GenericError},
		{"tolerant", "ExecStop=-/bin/false\nExecStopPost=-/bin/false", agents.OK},
		{"failing", "ExecStop=/bin/false\nExecStopPost=/bin/true", agents.GenericError},
		{"failing-second", "ExecStop=/bin/true\nExecStop=/bin/false\nExecStopPost=/bin/true", agents.GenericError},
		{"failing-leftover", leftover + "ExecStop=/bin/false", agents.GenericError},
		{"failing-reloaded", "ExecStop=" + reload + "ExecStop=/bin/false\nExecStopPost=" + reload, agents.GenericError},
		{"missing", "ExecStop=/nonexistent\nExecStopPost=/bin/true", agents.GenericError},
		{"hanging", "ExecStop=/bin/sleep 1000\nExecStopPost=/bin/true\nTimeoutStopSec=1", agents.GenericError},
	}
	c := New(Config{Clock: clock.Boottime(), Log: slog.New(slog.DiscardHandler)})
	expect := func(name, action string, want agents.ExitCode) {
		r := c.Run(t.Context(), agents.Request{Type: "quoratetest-" + name, Action: action, Timeout: time.Minute})
		if r.Exit != want || r.Status != agents.StatusDone {
			t.Errorf("%s of %s: %v %v %s, want %v", action, name, r.Exit, r.Status, r.Reason, want)
		}
	}
	for _, u := range units {
		path := "/run/systemd/system/quoratetest-" + u.name + ".service"
		text := "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n" + u.text + "\n"
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = osexec.Command("systemctl", "reset-failed", filepath.Base(path)).Run()
			_ = os.Remove(path)
		})
		expect(u.name, "start", agents.OK)
	}
	var wg sync.WaitGroup
	for _, u := range units {
		wg.Go(func() {
			expect(u.name, "stop", u.want)
			expect(u.name, "stop", u.want)
		})
	}
	wg.Wait()
}
