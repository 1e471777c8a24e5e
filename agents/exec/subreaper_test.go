// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"context"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/procstate"
)

func TestMain(m *testing.M) {
	ServeSubreaper()
	os.Exit(m.Run())
}

func belowSubreaper(c Command) Command {
	c.Subreaper = &agents.Subreaper{Mark: "TEST=1", Resource: "a", Action: "start", Lingers: func(agents.Process) {}}
	return c
}

func script(text string) Command {
	return Command{Path: "/bin/sh", Args: []string{"-c", text}, Env: []string{"PATH=" + os.Getenv("PATH"), "BYTES=\xff"}, Timeout: time.Minute}
}

func TestSubreaperDoesNotChangeResult(t *testing.T) {
	slow := script("sleep 1000")
	slow.Timeout = 50 * time.Millisecond
	for name, c := range map[string]Command{
		"output":      script(`echo "$BYTES"; echo error >&2; exit 7`),
		"signal":      script("kill -USR1 $$"),
		"inheritance": script("env; umask; ulimit -n; ls /proc/$$/fd; grep '^SigIgn' /proc/$$/status"),
		"missing":     {Path: "/nonexistent"},
		"timeout":     slow,
		// This script waits for an orphan's PID to disappear, so it ends only if the orphan is reaped.
		"orphan": script(`pid=$(sleep 0.1 >/dev/null & echo $!); [ -z "$WAIT" ] || while kill -0 $pid 2>/dev/null; do sleep 0.01; done`),
	} {
		t.Run(name, func(t *testing.T) {
			result := func(c Command) agents.Result {
				r := Runner{}.Run(t.Context(), c).Result("Agent", c.Path, c.Timeout, func(code int) agents.ExitCode { return agents.ExitCode(code) })
				r.Started, r.Ended = time.Time{}, time.Time{}
				return r
			}
			want := result(c)
			// Make the script wait for its orphan only if the script runs below a subreaper. Without a subreaper, PID 1
			// adopts the orphan, and in a container PID 1 might never reap it.
			if name == "orphan" {
				c.Env = append(c.Env, "WAIT=1")
			}
			if diff := cmp.Diff(want, result(belowSubreaper(c)), cmp.Transformer("text", func(b []byte) string { return string(b) })); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestProgramUnderSubreaperCanBeCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := belowSubreaper(script("sleep 1000"))
	c.Started = func(agents.Process) { cancel() }
	c.Subreaper.Lingers = func(agents.Process) { t.Error("the subreaper lingers without descendants") }
	if out := (Runner{}).Run(ctx, c); !out.Cancelled {
		t.Errorf("the run was not canceled: %+v", out)
	}
}

func TestProgramIsKilledIfSubreaperDies(t *testing.T) {
	var program agents.Process
	c := belowSubreaper(script("sleep 1000"))
	c.Started = func(p agents.Process) {
		program = p
		if st, err := procstate.ReadStat(p.PID); err == nil && st.Parent != os.Getpid() && st.Parent > 1 {
			_ = syscall.Kill(st.Parent, syscall.SIGKILL)
		}
	}
	out := Runner{}.Run(t.Context(), c)
	if out.Err == nil || !strings.Contains(out.Err.Error(), "has died") || IsAlive(program) {
		t.Errorf("the program is alive: %t; outcome: %+v", IsAlive(program), out)
	}
}

func BenchmarkSubreaper(b *testing.B) {
	for name, c := range map[string]Command{"without": script(":"), "with": belowSubreaper(script(":"))} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Runner{}.Run(b.Context(), c)
			}
		})
	}
}

func TestSubreaperTreatsADegradedStartAsSuccessful(t *testing.T) {
	for _, tc := range []struct {
		action, code string
		ocf, lingers bool
	}{
		{"start", "190", true, false},
		{"promote", "190", true, false},
		{"promote", "191", true, true},
		{"stop", "190", true, true},
		{"start", "190", false, true},
	} {
		c := belowSubreaper(script("sleep 3 >/dev/null 2>&1 & exit " + tc.code))
		if tc.ocf {
			c.Env = append(c.Env, "OCF_RA_VERSION_MAJOR=1")
		}
		lingers := false
		c.Subreaper.Action = tc.action
		c.Subreaper.Lingers = func(p agents.Process) {
			lingers = true
			KillDescendants(p)
		}
		Runner{}.Run(t.Context(), c)
		if lingers != tc.lingers {
			t.Errorf("%+v: the subreaper lingers: %v", tc, lingers)
		}
	}
}

// The caller does not ask for a kill here, as it cannot if it has died or hangs.
func TestSubreaperKillsLeftoversOfFailedMigrationByItself(t *testing.T) {
	c := belowSubreaper(script("setsid sleep 100 >/dev/null 2>&1 & exit 1"))
	var subreaper agents.Process
	c.Subreaper.Action, c.Subreaper.Lingers = "migrate_to", func(p agents.Process) { subreaper = p }
	Runner{}.Run(t.Context(), c)
	if subreaper.PID == 0 {
		t.Fatal("the agent has left no process")
	}
	defer KillDescendants(subreaper)
	pollUntil(t, "the leftover process is gone", func() bool { return !IsAlive(subreaper) })
}
