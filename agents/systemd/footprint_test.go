// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// A namedUnits is a fake systemd that has a state for each unit name. A stop job makes a unit inactive.
type namedUnits struct {
	*fake
	units map[string]unit
}

func (n namedUnits) unit(_ context.Context, name string) (unit, error) {
	if u, ok := n.units[name]; ok {
		return u, nil
	}
	return unit{id: name, load: "not-found", active: "inactive"}, nil
}

func (n namedUnits) job(_ context.Context, verb, name string) (string, error) {
	if verb == "stop" {
		n.units[name] = unit{id: name, load: "loaded", active: "inactive"}
	}
	return "done", nil
}

// runInNewProcess runs an action of the unit "web" with a new Class, as if the executor had restarted. The Class keeps
// its footprints in dir.
func runInNewProcess(t *testing.T, dir string, units map[string]unit, action string) agents.Result {
	t.Helper()
	m := namedUnits{&fake{}, units}
	c := class(t, m.fake)
	c.mgr, c.footprints.dir = m, dir
	return c.Run(t.Context(), agents.Request{Type: "web", Action: action, Timeout: time.Second})
}

// startDaemon starts a process that runs until it gets a signal or the test ends.
func startDaemon(t *testing.T) mainProcess {
	t.Helper()
	cmd := osexec.CommandContext(t.Context(), "sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return mainProcess{uint32(cmd.Process.Pid), uint64(timeSince(0).Microseconds())}
}

func TestUnitIsStoppedAfterRemovalOfAlias(t *testing.T) {
	dir, nginx := t.TempDir(), unit{id: "nginx.service", load: "loaded", active: "active"}
	units := map[string]unit{"web.service": nginx, "nginx.service": nginx}
	runInNewProcess(t, dir, units, "monitor")
	delete(units, "web.service")
	if r := runInNewProcess(t, dir, units, "monitor"); !isSuccess(r) {
		t.Errorf("the monitor returned %+v, want success", r)
	}
	if r := runInNewProcess(t, dir, units, "stop"); !isSuccess(r) || isActive(units["nginx.service"]) {
		t.Errorf("the stop returned %+v and left the unit in the state %s", r, units["nginx.service"].active)
	}
	if r := runInNewProcess(t, dir, units, "monitor"); r.Status != agents.StatusNotInstalled {
		t.Errorf("the monitor after the stop returned %+v, want a missing unit", r)
	}
}

// This test checks that a resource does not count as stopped while a main process that a monitor has seen still runs.
// systemd has unloaded the unit in the meantime, and no longer knows the process.
func TestMainProcessOutlivesUnloadedUnit(t *testing.T) {
	dir, daemon := t.TempDir(), startDaemon(t)
	units := map[string]unit{"web.service": {load: "loaded", active: "active", service: service{main: daemon}}}
	runInNewProcess(t, dir, units, "monitor")
	units["web.service"] = unit{load: "loaded", active: "inactive"}
	for _, action := range []string{"monitor", "stop"} {
		if r := runInNewProcess(t, dir, units, action); r.Exit != agents.GenericError {
			t.Errorf("%s returned %+v, want a failure", action, r)
		}
	}
	daemon.terminate()
	if r := runInNewProcess(t, dir, units, "stop"); !isSuccess(r) {
		t.Errorf("the stop after the exit of the daemon returned %+v, want success", r)
	}
}

// This test checks which processes the stop terminates after a failed start. The PID file is trusted only if it is a
// regular file that was written after the process started.
func TestStopTerminatesDaemonOfFailedStart(t *testing.T) {
	for name, tc := range map[string]struct {
		change      func(pidFile string) error
		wantRunning bool
	}{
		"valid file":    {func(string) error { return nil }, false},
		"reused PID":    {func(file string) error { return os.Chtimes(file, time.Time{}, time.Now().Add(-time.Hour)) }, true},
		"symbolic link": {func(file string) error { _ = os.Rename(file, file+"~"); return os.Symlink(file+"~", file) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, daemon, pidFile := t.TempDir(), startDaemon(t), filepath.Join(t.TempDir(), "pid")
			if err := os.WriteFile(pidFile, []byte(strconv.Itoa(int(daemon.pid))), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := tc.change(pidFile); err != nil {
				t.Fatal(err)
			}
			units := map[string]unit{"web.service": {load: "loaded", active: "failed", pidFile: pidFile}}
			runInNewProcess(t, dir, units, "start")
			_ = os.Remove(pidFile) // systemd deletes the file.
			if r := runInNewProcess(t, dir, units, "stop"); !isSuccess(r) || daemon.isRunning() != tc.wantRunning {
				t.Errorf("the stop returned %+v; the daemon runs: %t, want %t", r, daemon.isRunning(), tc.wantRunning)
			}
		})
	}
}
