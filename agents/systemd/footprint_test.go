// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
)

// namedUnits is a fake systemd that stores a state for each unit name. A unit with an alias has one entry for each
// of its names, and a stop job sets all of those entries to inactive.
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
		id := n.units[name].id
		for key, u := range n.units {
			if u.id == id {
				n.units[key] = unit{id: id, load: "loaded", active: "inactive"}
			}
		}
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

func TestStopFindsUnitAfterRemovalOfAlias(t *testing.T) {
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

// This test checks that a resource does not count as stopped while its main process is still running. First, a
// monitor sees the main process. systemd then unloads the unit and discards the PID. A further monitor and a stop
// must both fail. After the process has been terminated, a stop must succeed.
func TestStopFailsUntilTheMainProcessExits(t *testing.T) {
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

// This test checks that a stop action stops both units if the resource's alias has moved from one unit to another.
// The alias web.service refers to nginx.service during a monitor, and to apache.service at the time of the stop.
func TestStopCoversBothUnitsIfAnAliasHasMoved(t *testing.T) {
	nginx, apache := unit{id: "nginx.service", load: "loaded", active: "active"}, unit{id: "apache.service", load: "loaded", active: "active"}
	dir, units := t.TempDir(), map[string]unit{"web.service": nginx, "nginx.service": nginx, "apache.service": apache}
	runInNewProcess(t, dir, units, "monitor")
	units["web.service"] = apache
	if r := runInNewProcess(t, dir, units, "stop"); !isSuccess(r) || isActive(units["nginx.service"]) || isActive(units["apache.service"]) {
		t.Errorf("the stop returned %+v and left these units: %+v", r, units)
	}
}

// This test checks which processes a stop terminates after a failed start. The process in the PID file must be
// terminated only if three conditions hold: the PID file is a regular file, the process was created after the
// start action began, and the process was created before the PID file was written.
func TestStopKillsDaemonLeftByFailedStart(t *testing.T) {
	keep := func(string) error { return nil }
	for name, tc := range map[string]struct {
		isOlderThanStart bool
		change           func(pidFile string) error
		wantRunning      bool
	}{
		"valid file":    {false, keep, false},
		"older process": {true, keep, true},
		"reused PID":    {false, func(file string) error { return os.Chtimes(file, time.Time{}, time.Now().Add(-time.Hour)) }, true},
		"symbolic link": {false, func(file string) error { _ = os.Rename(file, file+"~"); return os.Symlink(file+"~", file) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, pidFile := t.TempDir(), filepath.Join(t.TempDir(), "pid")
			var daemon mainProcess
			if tc.isOlderThanStart {
				daemon = startDaemon(t)
				class(t, &fake{}).pause(t.Context(), 3*clockTick) // Process ages are only accurate to a clock tick.
			}
			units := map[string]unit{"web.service": {load: "loaded", active: "failed", pidFiles: map[string]string{"": pidFile}}}
			runInNewProcess(t, dir, units, "start")
			if !tc.isOlderThanStart {
				daemon = startDaemon(t)
			}
			if err := errors.Join(os.WriteFile(pidFile, []byte(strconv.Itoa(int(daemon.pid))), 0o600), tc.change(pidFile)); err != nil {
				t.Fatal(err)
			}
			if r := runInNewProcess(t, dir, units, "stop"); !isSuccess(r) || daemon.isRunning() != tc.wantRunning {
				t.Errorf("the stop returned %+v; the daemon runs: %t, want %t", r, daemon.isRunning(), tc.wantRunning)
			}
		})
	}
}
