// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/internal/clock"
)

// fake simulates systemd with a single unit.
type fake struct {
	u         unit
	jobResult string        // result of a job
	after     []string      // successive states that the unit reports, one per query
	takes     time.Duration // duration of a job
	err       error
	leaving   bool // systemd is stopping pacemaker.service
	log       []string
	reloads   chan struct{}
}

func (f *fake) unit(context.Context, string) (unit, error) {
	if len(f.after) > 0 {
		f.u.active, f.after = f.after[0], f.after[1:]
	}
	return f.u, f.err
}

func (f *fake) job(ctx context.Context, verb, name string) (string, error) {
	f.log = append(f.log, verb+" "+name)
	t := time.NewTimer(f.takes)
	defer t.Stop()
	select {
	case <-t.C:
		return f.jobResult, f.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (f *fake) busy(context.Context, string) (bool, error) { return f.leaving, nil }

func (*fake) holdMount(context.Context, string) error                       { return nil }
func (*fake) isHeld(context.Context, string) (bool, error)                  { return true, nil }
func (*fake) processesInShutdown(context.Context, string) ([]uint32, error) { return nil, nil }
func (*fake) hold(context.Context, string) error                            { return nil }
func (*fake) unhold(context.Context, string) error                          { return nil }
func (*fake) journal(context.Context, string, time.Time) string             { return "" }
func (*fake) resetFailed(context.Context, string) error                     { return nil }
func (*fake) kill(context.Context, string, unix.Signal) error               { return nil }
func (*fake) expedite(context.Context, string) error                        { return nil }
func (*fake) stopJobs(context.Context, string) (jobGraph, error)            { return jobGraph{}, nil }

func (f *fake) reload(context.Context) error {
	f.reloads <- struct{}{}
	return nil
}

func (f *fake) files(context.Context) ([]string, error) {
	return []string{
		"/lib/systemd/system/dbus.service", "/lib/systemd/system/dbus.socket", "/etc/systemd/system/getty@.service",
		"/lib/systemd/system/multi-user.target", "/lib/systemd/system/-.slice", "/lib/systemd/system/fstrim.timer",
	}, nil
}

func class(t *testing.T, f *fake) *Class {
	f.reloads = make(chan struct{}, 10)
	c := New(Config{Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler), DropInDir: t.TempDir()})
	c.mgr = f
	return c
}

func run(t *testing.T, c *Class, action string) agents.Result {
	return c.Run(t.Context(), agents.Request{Type: "web", Action: action, Timeout: 20 * time.Second})
}

func TestActionResultDependsOnSystemdUnitState(t *testing.T) {
	loaded := func(active string) unit { return unit{load: "loaded", active: active} }
	gone := unit{load: "not-found", active: "inactive"}
	for _, c := range []struct {
		name, action string
		f            fake
		exit         agents.ExitCode
		status       agents.Status
	}{
		{"monitor of active", "monitor", fake{u: loaded("active")}, 0, 0},
		{"monitor of reloading", "monitor", fake{u: loaded("reloading")}, 0, 0},
		{"monitor of inactive", "monitor", fake{u: loaded("inactive")}, 7, 0},
		{"monitor of failed", "monitor", fake{u: loaded("failed")}, 7, 0},
		{"monitor of activating", "monitor", fake{u: loaded("inactive"), after: []string{"activating", "activating", "active"}}, 0, 0},
		{"monitor of nothing", "monitor", fake{u: gone}, 5, agents.StatusNotInstalled},
		{"start", "start", fake{u: loaded("inactive"), jobResult: "done", after: []string{"inactive", "inactive", "active"}}, 0, 0},
		{"start of nothing", "start", fake{u: gone}, 5, agents.StatusNotInstalled},
		{"start that fails", "start", fake{u: loaded("inactive"), jobResult: "failed", after: []string{"inactive", "inactive", "failed"}}, 1, 0},
		{"start that never ends", "start", fake{u: loaded("inactive"), takes: time.Hour}, 1, agents.StatusTimeout},
		{"stop", "stop", fake{u: loaded("active"), jobResult: "done", after: []string{"active", "deactivating", "inactive"}}, 0, 0},
		{"stop into failure", "stop", fake{u: loaded("active"), jobResult: "done", after: []string{"active", "failed"}}, 0, 0},
		{"stop of nothing", "stop", fake{u: gone}, 0, 0},
		{"stop without effect", "stop", fake{u: loaded("active"), jobResult: "canceled"}, 1, 0},
		{"no systemd", "monitor", fake{err: errors.New("no bus")}, 1, agents.StatusError},
		{"unknown action", "promote", fake{}, 3, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			synctest.Test(t, func(t *testing.T) {
				cl := class(t, &c.f)
				cl.cfg.DropInDir, cl.cfg.Clock = dir, clock.Runtime()
				r := run(t, cl, c.action)
				if r.Exit != c.exit || r.Status != c.status {
					t.Errorf("%+v", r)
				}
				if c.status != 0 && r.Reason == "" {
					t.Error("the result has no exit reason")
				}
			})
		})
	}
}

// reexecutingSystemd is a fake systemd that loses replies, as the real systemd does while it
// re-executes itself.
type reexecutingSystemd struct {
	*fake
	lost  int  // number of replies still to lose
	takes bool // whether a job takes effect although its result is lost
	jobs  int
}

func (m *reexecutingSystemd) loses() bool {
	m.lost--
	return m.lost >= 0
}

func (m *reexecutingSystemd) unit(ctx context.Context, name string) (unit, error) {
	if m.loses() {
		return unit{}, fmt.Errorf("properties: %w: connection reset by peer", errReplyLost)
	}
	return m.fake.unit(ctx, name)
}

func (m *reexecutingSystemd) busy(ctx context.Context, name string) (bool, error) {
	if m.loses() {
		return false, errReplyLost
	}
	return m.fake.busy(ctx, name)
}

func (m *reexecutingSystemd) reload(ctx context.Context) error {
	if m.loses() {
		return errReplyLost
	}
	return m.fake.reload(ctx)
}

func (m *reexecutingSystemd) job(_ context.Context, verb, _ string) (string, error) {
	m.jobs++
	lost := m.loses()
	if !lost || m.takes {
		m.u.active = map[string]string{"start": "active", "stop": "inactive"}[verb]
	}
	if lost {
		return "", errReplyLost
	}
	return "done", nil
}

// Monitor, start and stop of a healthy unit must succeed no matter how many replies are
// lost.
func TestActionsSurviveSystemdReexec(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ action, before, after string }{
		{"monitor", "active", "active"}, {"start", "inactive", "active"}, {"stop", "active", "inactive"},
	} {
		for lost := range 8 {
			for _, takes := range []bool{true, false} {
				synctest.Test(t, func(t *testing.T) {
					m := &reexecutingSystemd{fake: &fake{u: unit{load: "loaded", active: c.before}}, lost: lost, takes: takes}
					cl := class(t, m.fake)
					cl.mgr, cl.cfg.DropInDir, cl.cfg.Clock = m, dir, clock.Runtime()
					if r := run(t, cl, c.action); r.Exit != agents.OK || r.Status != agents.StatusDone || m.u.active != c.after {
						t.Errorf("%s with %d lost replies returned %+v; the unit is %s", c.action, lost, r, m.u.active)
					}
					synctest.Wait()
				})
			}
		}
	}
}

func TestRunJobHandlesLostReplyFromSystemd(t *testing.T) {
	for takes, want := range map[bool]int{true: 1, false: 2} {
		synctest.Test(t, func(t *testing.T) {
			m := &reexecutingSystemd{fake: &fake{u: unit{load: "loaded", active: "inactive"}}, lost: 1, takes: takes}
			cl := New(Config{Clock: clock.Runtime()})
			cl.mgr = m
			if result, err := cl.runJob(t.Context(), "start", "web.service"); result != "done" || err != nil || m.jobs != want {
				t.Errorf("done %v: %q after %d jobs, %v", takes, result, m.jobs, err)
			}
		})
	}
}

func TestMonitorTimesOutIfSystemdDoesNotRespond(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		m := &reexecutingSystemd{fake: &fake{u: unit{load: "loaded", active: "active"}}, lost: 1 << 30}
		cl := class(t, m.fake)
		cl.mgr, cl.cfg.DropInDir, cl.cfg.Clock = m, dir, clock.Runtime()
		r := run(t, cl, "monitor")
		if r.Status != agents.StatusTimeout || !strings.HasSuffix(r.Reason, "within 20s: systemd does not answer") {
			t.Errorf("%+v", r)
		}
	})
}

func TestValidAndInvalidUnitNames(t *testing.T) {
	for typ, can := range map[string]bool{
		`srv-my\x2ddata.mount`: true, "-.mount": true, "web": true, "getty@tty1": true, "a:b_c.d@e@f.socket": true, strings.Repeat("x", 247): true,
		"getty@": false, "@x": false, "": false, "../web": false, "my web": false, "größe": false, strings.Repeat("x", 248): false,
	} {
		c := class(t, &fake{u: unit{load: "loaded", active: "active"}})
		r := c.Run(t.Context(), agents.Request{Type: typ, Action: "monitor", Timeout: time.Second})
		if want := map[bool]agents.ExitCode{true: agents.OK, false: agents.NotInstalled}[can]; r.Exit != want || r.Status == agents.StatusInvalid {
			t.Errorf("monitor of %q: %+v", typ, r)
		}
		c = class(t, &fake{u: unit{load: "loaded", active: "inactive"}})
		if r := c.Run(t.Context(), agents.Request{Type: typ, Action: "stop", Timeout: time.Second}); r.Exit != agents.OK || r.Status != agents.StatusDone {
			t.Errorf("stop of %q: %+v", typ, r)
		}
	}
	none := &fake{err: errNoSystemd}
	for action, want := range map[string]agents.ExitCode{"monitor": agents.NotInstalled, "start": agents.NotInstalled, "stop": agents.OK} {
		if r := run(t, class(t, none), action); r.Exit != want || r.Status == agents.StatusError {
			t.Errorf("%s without systemd: %+v", action, r)
		}
	}
}

func TestDropInFileMatchesUnitType(t *testing.T) {
	for name, want := range map[string]string{
		"web.service":          "[Unit]\nDescription=Cluster Controlled web\n\n[Service]\nRestart=no\n",
		`srv-my\x2ddata.mount`: "[Unit]\nDescription=Cluster Controlled srv-my\\x2ddata.mount\n",
		"backup.timer":         "[Unit]\nDescription=Cluster Controlled backup.timer\n",
		`odd\.service`:         "[Unit]\nDescription=Cluster Controlled odd\\.service\n\n[Service]\nRestart=no\n",
	} {
		f := &fake{u: unit{load: "loaded", active: "active"}, jobResult: "done"}
		c := class(t, f)
		if r := c.Run(t.Context(), agents.Request{Type: name, Action: "start", Timeout: time.Minute}); r.Exit != agents.OK {
			t.Errorf("%+v", r)
		}
		b, err := os.ReadFile(filepath.Join(c.cfg.DropInDir, name+".d", dropInName))
		if err != nil || string(b) != want {
			t.Errorf("%s: %q, %v", name, b, err)
		}
	}
}

// This test checks that stopping a unit does not deadlock while the cluster is shutting down. The stop action must
// remove the unit's drop-in file and reload systemd before it stops the unit.
//
// The reason is that a drop-in file from an older Quorate release contains an ordering dependency on
// pacemaker.service. With that file in place, systemd would wait for pacemaker.service to stop before stopping the
// unit. Meanwhile, pacemaker.service would wait for the unit to stop.
func TestStopDoesNotDeadlockWithPacemakerShutdown(t *testing.T) {
	f := &fake{u: unit{load: "loaded", active: "active"}, jobResult: "done", leaving: true}
	c := class(t, f)
	if r := run(t, c, "start"); r.Exit != agents.OK {
		t.Fatalf("%+v", r)
	}
	<-f.reloads
	f.u.active = "inactive"
	stopped := make(chan int, 1)
	c.mgr = &hookedSystemd{f, func() { stopped <- len(f.reloads) }}
	if r := run(t, c, "stop"); r.Exit != agents.OK {
		t.Errorf("%+v", r)
	}
	if n := <-stopped; n != 1 {
		t.Errorf("%d reloads before the stop job, want one", n)
	}
}

// hookedSystemd is a fake systemd that calls a function when a job begins.
type hookedSystemd struct {
	*fake
	begins func()
}

func (h *hookedSystemd) job(ctx context.Context, verb, name string) (string, error) {
	h.begins()
	return h.fake.job(ctx, verb, name)
}

func TestLifecycleOfTheDropInFile(t *testing.T) {
	f := &fake{u: unit{load: "loaded", active: "active"}, jobResult: "done"}
	c := class(t, f)
	path := filepath.Join(c.cfg.DropInDir, "web.service.d", "50-pacemaker.conf")
	if r := run(t, c, "start"); r.Exit != agents.OK {
		t.Fatalf("%+v", r)
	}
	b, err := os.ReadFile(path)
	want := "[Unit]\nDescription=Cluster Controlled web\n\n[Service]\nRestart=no\n"
	if err != nil || string(b) != want {
		t.Errorf("%q, %v", b, err)
	}
	<-f.reloads
	f.u.dropIns = []string{path}
	if r := run(t, c, "start"); r.Exit != agents.OK || len(f.reloads) != 0 {
		t.Errorf("systemd was reloaded a second time: %+v", r)
	}
	f.u.active = "inactive"
	if r := run(t, c, "stop"); r.Exit != agents.OK {
		t.Errorf("%+v", r)
	}
	<-f.reloads
	if _, err := os.Stat(filepath.Dir(path)); !os.IsNotExist(err) {
		t.Errorf("the drop-in file was left behind: %v", err)
	}
	if want := []string{"start web.service", "start web.service", "stop web.service"}; !slices.Equal(f.log, want) {
		t.Errorf("%v", f.log)
	}
}

// This test checks that UnitName appends ".service" to a name that has no unit suffix, that List omits that
// suffix, and that Metadata includes the description of the unit.
func TestUnitsAreNamedListedAndDescribed(t *testing.T) {
	for in, want := range map[string]string{
		"web": "web.service", "web.service": "web.service", "x.socket": "x.socket",
		"a.b": "a.b.service", "t@i": "t@i.service",
	} {
		if got := UnitName(in); got != want {
			t.Errorf("%s is %s, not %s", in, got, want)
		}
	}
	c := class(t, &fake{u: unit{load: "loaded", description: "D-Bus"}})
	names, err := c.List(t.Context(), "")
	if got := strings.Join(names, " "); err != nil || got != "dbus dbus.socket fstrim.timer getty@" {
		t.Errorf("%s, %v", got, err)
	}
	text, err := c.Metadata(t.Context(), "", "dbus")
	if err != nil || !strings.Contains(text, "D-Bus") || !strings.Contains(text, `name="dbus"`) {
		t.Error(text, err)
	}
	if _, err := class(t, &fake{u: unit{load: "not-found"}}).Metadata(t.Context(), "", "none"); !errors.Is(err, ErrNotFound) {
		t.Errorf("getting the metadata of a missing unit returned %v", err)
	}
}
