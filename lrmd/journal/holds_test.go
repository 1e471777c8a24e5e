// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/queue"
)

func TestHoldsAreStoredUntilTheNextBoot(t *testing.T) {
	dir := t.TempDir()
	want := []hold.Hold{{Resource: "db:1"}, {Resource: strings.Repeat("a/\" b", 100), Role: hold.Incoming, Peer: "node 2"}}
	slices.SortFunc(want, hold.Compare)
	h, _, err := OpenHolds(dir, "boot")
	must(t, err)
	must(t, h.add(append(want, hold.Hold{Resource: "gone"})))
	must(t, h.set("gone", nil))
	_, got, err := OpenHolds(dir, "boot")
	must(t, err)
	if d := cmp.Diff(want, slices.SortedFunc(slices.Values(got), hold.Compare)); d != "" {
		t.Error(d)
	}
	_, got, err = OpenHolds(dir, "next boot")
	must(t, err)
	if left, _ := os.ReadDir(dir); len(got)+len(left) > 0 {
		t.Errorf("after a reboot, got the holds %v and the files %v", got, left)
	}
	must(t, os.WriteFile(filepath.Join(dir, holdPrefix+"damaged"), nil, 0o600))
	if _, _, err := OpenHolds(dir, "next boot"); err == nil {
		t.Error("an unreadable hold was ignored")
	}
}

func TestJournalsImplyHolds(t *testing.T) {
	agent := lrmd.Agent{Class: "ocf", Type: "T"}
	s := State{
		Version: 2,

		Kernel: "boot",
		Strays: []string{"stray"},
		Once:   []queue.Pending{{Op: op("starting", "start", 0)}},
		Instances: []lrmd.Instance{
			{Resource: "db", Agent: agent, Promoted: true},
			{Resource: "device", Agent: lrmd.Agent{Class: "stonith"}},
			{Resource: "disowned", Agent: agent, Disowned: true},
			{Resource: "failed-probe", Failed: true},
			{Resource: "failed-stop", Agent: agent, Failed: true},
		},
	}
	want := []hold.Hold{
		{Resource: "db"}, {Resource: "db", Role: hold.Promoted}, {Resource: "failed-stop"}, {Resource: "starting"}, {Resource: "stray"},
	}
	if d := cmp.Diff(want, s.ImpliedHolds("boot")); d != "" {
		t.Error(d)
	}
	if got := s.ImpliedHolds("next boot"); got != nil {
		t.Errorf("got the holds %v after a reboot", got)
	}
	s.Version = Version
	if d := cmp.Diff(want[:2], s.ImpliedHolds("boot")); d != "" {
		t.Errorf("a current journal: %s", d)
	}
}

// A flakyStore is a [HoldStore] that can refuse all changes.
type flakyStore struct {
	holds  map[hold.Hold]bool
	isFull bool
}

func (s *flakyStore) Add(h hold.Hold) error {
	if s.isFull {
		return syscall.ENOSPC
	}
	s.holds[h] = true
	return nil
}

func (s *flakyStore) Remove(h hold.Hold) error {
	if s.isFull {
		return syscall.EIO
	}
	delete(s.holds, h)
	return nil
}

// A holdModel is an executor with one simulated service, which operations and migrations change at random moments.
type holdModel struct {
	t         *rapid.T
	store     flakyStore
	core      *queue.Core
	holds     *Holds
	announced []hold.Hold
	position  hold.Position

	isActive, isPromoted, isPinned bool
	run                            *queue.Start
	exit                           *lrmd.ExitCode // set once the running agent has acted
	stuck                          *lrmd.Op       // the operation of an agent that cannot be killed
}

// restart replaces the executor. In the worst case, which is modeled here, nothing but the holds survives.
func (m *holdModel) restart() {
	stored := slices.SortedFunc(maps.Keys(m.store.holds), hold.Compare)
	m.core, m.holds = queue.New(queue.DefaultConfig(1)), NewHolds(&m.store, stored)
	m.run, m.exit = nil, nil
	if m.stuck != nil {
		m.core.Block(0, "a")
	}
	m.apply(m.core.RestoreHolds(stored))
	m.apply(m.core.Seal("seal", ""))
}

func (m *holdModel) apply(out []queue.Output) {
	_ = m.holds.Save(out)
	for _, o := range out {
		switch o := o.(type) {
		case queue.Announce:
			m.announced = o.Update.Holds
		case queue.Start:
			if err := m.holds.Check(o.Op); err != nil {
				m.t.Fatal(err)
			}
			m.run, m.exit = &o, nil
		}
	}
}

// request makes a request with a new permit, and reports whether it was accepted.
func (m *holdModel) request(needs []hold.Hold, send func(hold.Permit) ([]queue.Output, error)) bool {
	m.position++
	err := m.holds.Guard(m.core, needs, func() error {
		out, err := send(hold.Permit{Seal: "seal", Position: m.position})
		m.apply(out)
		return err
	})
	if err != nil && !errors.Is(err, lrmd.ErrInvalid) && (!m.store.isFull || !errors.Is(err, lrmd.ErrBusy)) {
		m.t.Fatal(err)
	}
	return err == nil
}

// act applies the effect of an action to the service, and returns the exit code.
func (m *holdModel) act(action string) lrmd.ExitCode {
	switch action {
	case "start":
		m.isActive = true
	case "promote":
		m.isPromoted = m.isActive
	case "demote":
		m.isPromoted = false
	case "stop", "migrate_to":
		m.isActive, m.isPromoted = false, false
	case "monitor":
		if m.isPromoted {
			return 8
		}
		if !m.isActive {
			return 7
		}
	}
	return 0
}

func (m *holdModel) check() {
	needs := map[hold.Role]bool{hold.Active: m.isActive, hold.Promoted: m.isPromoted, hold.Incoming: m.isPinned}
	needs[hold.Outgoing] = m.run != nil && m.run.Op.Action == "migrate_to" || m.stuck != nil && m.stuck.Action == "migrate_to"
	for role, isNeeded := range needs {
		i := slices.IndexFunc(m.announced, func(h hold.Hold) bool { return h.Role == role })
		if isNeeded && (i < 0 || !m.store.holds[m.announced[i]]) {
			m.t.Fatalf("the service has the role %d, but %v is announced and %v is stored", role, m.announced, m.store.holds)
		}
	}
	if !slices.Equal(m.announced, m.core.Holds("a")) {
		m.t.Fatalf("%v is announced, but the holds are %v", m.announced, m.core.Holds("a"))
	}
}

// step lets the running agent act, end, fail or hang.
func (m *holdModel) step(how string) {
	run := m.run
	switch {
	case run == nil:
	case how == "hang" && run.Op.Action != "monitor":
		m.run, m.stuck = nil, &run.Op
		_, out := m.core.Abandon(0, run.Run, lrmd.Result{ExitCode: 1, Status: lrmd.StatusTimeout})
		m.apply(out)
	case how == "fail":
		m.run = nil
		m.apply(m.core.Finished(0, run.Run, lrmd.Result{ExitCode: 1}))
	case m.exit == nil:
		m.exit = new(m.act(run.Op.Action))
	default:
		m.run = nil
		m.apply(m.core.Finished(0, run.Run, lrmd.Result{ExitCode: *m.exit}))
	}
}

// disturb applies an event that does not come from an operation.
func (m *holdModel) disturb(event string) {
	switch event {
	case "restart":
		m.restart()
	case "forget":
		m.apply(m.core.Forget(0, ""))
	case "fill":
		m.store.isFull = !m.store.isFull
	case "reap":
		if m.stuck != nil {
			m.act(m.stuck.Action)
			m.stuck = nil
			m.apply(m.core.Unblock(0, "a"))
		}
	}
}

func TestServiceIsNeverActiveWithoutAHold(t *testing.T) {
	actions := rapid.SampledFrom([]string{"start", "stop", "monitor", "promote", "demote", "migrate_to"})
	rapid.Check(t, func(t *rapid.T) {
		m := &holdModel{t: t, store: flakyStore{holds: map[hold.Hold]bool{}}}
		m.restart()
		t.Repeat(map[string]func(*rapid.T){
			"submit": func(t *rapid.T) {
				next := op("a", actions.Draw(t, "action"), 0)
				next.UserData = ""
				if next.Action == "monitor" && rapid.Bool().Draw(t, "recurs") {
					next.Interval = time.Second
				}
				m.request(m.core.Needs(next), func(p hold.Permit) ([]queue.Output, error) {
					next.Permit = p
					_, out, err := m.core.Submit(0, next)
					return out, err
				})
			},
			"cancel": func(t *rapid.T) {
				_, out := m.core.Cancel(0, queue.Key{Resource: "a", Action: actions.Draw(t, "action")})
				m.apply(out)
			},
			"pin": func(t *rapid.T) {
				source := rapid.SampledFrom([]string{"", "b"}).Draw(t, "source")
				m.isActive = m.isActive || m.isPinned // The service arrives at the last moment.
				if m.request(hold.OfPin("a", source), func(p hold.Permit) ([]queue.Output, error) { return m.core.Pin(p, "a", source) }) {
					m.isPinned = source != ""
				}
			},
			"proceed": func(*rapid.T) { m.step("proceed") },
			"step":    func(t *rapid.T) { m.step(rapid.SampledFrom([]string{"proceed", "fail", "hang"}).Draw(t, "how")) },
			"disturb": func(t *rapid.T) {
				m.disturb(rapid.SampledFrom([]string{"restart", "forget", "fill", "reap"}).Draw(t, "event"))
			},
			"": func(*rapid.T) { m.check() },
		})
	})
}
