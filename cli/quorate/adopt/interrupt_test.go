// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package adopt

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

// A site is a fake one-node cluster with diskless sbd, watchdog fencing and a ticket from booth. It fails the test as
// soon as a node could be reset, or the ticket could be in use at two sites.
type site struct {
	t       *testing.T
	cib     *etree.Element
	stack   string
	record  string
	stopped bool
	sbdRuns bool

	replaced     bool // booth's handler is replaced
	holds        bool // boothd holds the ticket
	losesTicket  bool // boothd loses the ticket when the stack stops
	noWatchdog   bool // no watchdog can be armed after the stack has stopped
	serviceDies  bool
	newLockspace bool // a lockspace appears after the inspection

	changesLeft int // the number of changes before the run is interrupted; negative for no limit
	interrupt   func()
}

func newSite(t *testing.T, stack string) *site {
	text := strings.NewReplacer(
		`name="stonith-enabled" value="false"`, `name="stonith-watchdog-timeout" value="20s"/><nvpair id="h" name="have-watchdog" value="true"`,
		`<resources>`, `<resources><primitive id="booth" class="ocf" provider="pacemaker" type="booth-site">`+
			`<meta_attributes id="b"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes></primitive>`,
		`<constraints/>`, `<constraints><rsc_ticket id="c" rsc="web" ticket="site" loss-policy="fence"/></constraints>`,
		ticket, `<ticket_state id="site" granted="true" owner="7" expires="100" note="kept"/>`,
	).Replace(sample)
	root, err := document.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	s := &site{t: t, cib: root, stack: stack, sbdRuns: stack == stackPacemaker, holds: true}
	s.settle()
	return s
}

func (s *site) get(tag, id, name string) string {
	return document.Get(document.ByID(s.cib, tag, id), name)
}

func (s *site) trustsWatchdog() bool {
	return s.get("nvpair", "s", "name") == "stonith-watchdog-timeout"
}

func (s *site) inMaintenance() bool { return s.get("nvpair", "m", "value") == "true" }

// settle lets Quorate arm or disarm the watchdog, and checks the invariants.
func (s *site) settle() {
	seconds := "0"
	if s.stack == stackQuorate && s.trustsWatchdog() && !s.noWatchdog {
		seconds = "10"
	}
	document.Set(document.ByID(s.cib, "node_state", "1"), "watchdog", seconds)
	switch {
	case s.trustsWatchdog() && (s.stopped || s.stack == stackPacemaker && !s.sbdRuns):
		s.t.Error("the cluster relies on a watchdog that is not armed")
	case (s.stopped || s.inMaintenance()) && !s.replaced:
		s.t.Error("booth's handler would give the ticket away")
	case s.stopped && (s.sbdRuns || !s.inMaintenance()):
		s.t.Error("the stack has stopped under sbd, or without maintenance mode")
	case !s.holds && s.get("ticket_state", "site", "granted") == "true":
		s.t.Error("the ticket is granted although booth has lost it")
	}
}

// change applies a change, unless the run has been interrupted.
func (s *site) change(ctx context.Context, apply func()) error {
	if s.changesLeft == 0 {
		s.interrupt()
		return ctx.Err()
	}
	s.changesLeft--
	apply()
	s.settle()
	return nil
}

func (s *site) Output(ctx context.Context, _ string, argv ...string) (string, error) {
	last := argv[len(argv)-1]
	switch {
	case argv[0] == "sh":
		return s.verb(ctx, argv[4], argv[6])
	case last == "--query":
		return string(document.Format(s.cib)), nil
	}
	return "", s.change(ctx, func() {
		switch argv[0] {
		case "rm":
			s.record = ""
		case "crm_attribute":
			document.Set(document.ByID(s.cib, "nvpair", "m"), "value", strings.TrimPrefix(last, "--update="))
		case "attrd_updater":
			document.Add(document.ByID(s.cib, "instance_attributes", "t"), "nvpair", "id", "a", "name", "ready", "value", "1")
		case "cibadmin":
			s.modify(strings.TrimPrefix(last, "--xml-text="))
		}
	})
}

func (s *site) modify(text string) {
	update, err := document.Parse([]byte(text))
	if err != nil {
		s.t.Error(err)
		return
	}
	if update.Tag == "status" {
		update = document.At(update, "tickets", "ticket_state")
	}
	target := document.ByID(s.cib, update.Tag, document.ID(update))
	if target == nil {
		target = document.Add(document.At(s.cib, "status", "tickets"), update.Tag)
	}
	for _, a := range update.Attr {
		document.Set(target, a.Key, a.Value)
	}
}

func (s *site) verb(ctx context.Context, verb, to string) (string, error) {
	line := func(condition bool, text string) string { return map[bool]string{true: text + "\n"}[condition] }
	switch verb {
	case "look":
		return line(true, "stack "+s.stack) + line(!s.stopped, "runs") + line(s.replaced, "handlers-replaced") +
			line(s.stack != to, "diskless"), nil
	case "leases":
		return line(s.holds, "ticket site 7 200") + line(!s.holds, "ticket site") + "handler /srv/handler", nil
	case "clients":
		return line(s.newLockspace, "obstacle DLM has the lockspaces data"), nil
	case "sbd-armed":
		if !s.sbdRuns {
			return "", errors.New("sbd is not running")
		}
	}
	return "", s.change(ctx, func() { s.perform(verb, to) })
}

func (s *site) perform(verb, to string) {
	switch verb {
	case "replace-handlers", "restore-handlers":
		s.replaced = verb == "replace-handlers"
	case "stop-sbd":
		s.sbdRuns = false
	case "stop-manager":
		s.stopped, s.holds = true, s.holds && !s.losesTicket
		document.ByID(s.cib, "instance_attributes", "t").Child = nil
		document.At(s.cib, "status", "tickets").Child = nil
		if s.serviceDies {
			document.Set(document.ByID(s.cib, "lrm_rsc_op", "web_last_0"), "rc-code", "7")
		}
	case "switch":
		s.stack = to
	case "start":
		s.stopped, s.sbdRuns = false, s.stack == stackPacemaker && !s.noWatchdog
	}
}

func (s *site) ReadFile(_ context.Context, _, path string) (string, error) {
	switch {
	case path == cibFile:
		return string(document.Format(s.cib)), nil
	case s.record == "":
		return "", fs.ErrNotExist
	}
	return s.record, nil
}

func (s *site) WriteFile(ctx context.Context, _, _, text string, _ fs.FileMode) error {
	return s.change(ctx, func() { s.record = text })
}

var otherStack = map[string]string{stackPacemaker: stackQuorate, stackQuorate: stackPacemaker}

// adopt migrates the site, and interrupts that after the given number of changes unless the number is negative.
func (s *site) adopt(to string, changes int) (err error) {
	synctest.Test(s.t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s.changesLeft, s.interrupt = changes, cancel
		j := &job{fleet: s, from: otherStack[to], to: to, device: deviceNone, nodes: []string{"n1"}, chosen: []string{"n1"}}
		err = options{yes: true}.execute(ctx, &cli.IO{Stdout: &strings.Builder{}}, j)
	})
	return err
}

func (s *site) isUndisturbed(stack string) bool {
	return s.stack == stack && !s.stopped && !s.inMaintenance() && s.trustsWatchdog() && !s.replaced && s.record == "" &&
		s.get("ticket_state", "site", "granted") == "true" && s.get("ticket_state", "site", "note") == "kept" &&
		s.get("nvpair", "a", "value") == "1"
}

func TestTemporaryChangesAreUndoneAfterEveryInterruption(t *testing.T) {
	for from, to := range otherStack {
		for changes, complete := 0, false; !complete; changes++ {
			for _, final := range []string{from, to} {
				s := newSite(t, from)
				err := s.adopt(to, changes)
				complete = s.changesLeft > 0
				if complete && err != nil {
					t.Fatalf("from %s, with %d changes: %v", from, changes, err)
				}
				if err := s.adopt(final, -1); err != nil || !s.isUndisturbed(final) || t.Failed() {
					t.Fatalf("from %s, interrupted after %d changes, then to %s: %v\n%+v\n%s",
						from, changes, final, err, s, document.Format(s.cib))
				}
			}
		}
	}
}

func TestLostTicketIsNotRestored(t *testing.T) {
	for changes, complete := 0, false; !complete; changes++ {
		s := newSite(t, stackPacemaker)
		s.losesTicket = true
		err := s.adopt(stackQuorate, changes)
		complete = s.changesLeft > 0
		if complete && (err == nil || !strings.Contains(err.Error(), "has lost these tickets during the migration: site")) {
			t.Errorf("got %v, want an error that names the ticket", err)
		}
		_ = s.adopt(stackQuorate, -1) // This run reports the loss too, unless the first one has ended maintenance mode.
		if s.inMaintenance() || s.replaced || s.get("ticket_state", "site", "granted") == "true" {
			t.Fatalf("interrupted after %d changes: the loss policy does not apply\n%s", changes, document.Format(s.cib))
		}
	}
}

func TestMaintenanceModeStaysOnWithoutArmedWatchdog(t *testing.T) {
	for from, to := range otherStack {
		s := newSite(t, from)
		s.noWatchdog = true
		if err := s.adopt(to, -1); err == nil || !s.inMaintenance() {
			t.Errorf("to %s: got %v, want an error and maintenance mode", to, err)
		}
		s.noWatchdog = false
		if err := s.adopt(to, -1); err != nil || !s.isUndisturbed(to) {
			t.Errorf("to %s, after the repair: %v\n%s", to, err, document.Format(s.cib))
		}
	}
}

func TestHandlersStayReplacedUntilMaintenanceModeEnds(t *testing.T) {
	s := newSite(t, stackPacemaker)
	s.serviceDies = true
	if err := s.adopt(stackQuorate, -1); !errors.Is(err, errMaintenanceKept) {
		t.Fatalf("got %v, want errMaintenanceKept", err)
	}
	if err := s.adopt(stackQuorate, -1); err == nil {
		t.Error("a run in maintenance mode does not mention the handlers")
	}
	document.Set(document.ByID(s.cib, "nvpair", "m"), "value", "false")
	if err := s.adopt(stackQuorate, -1); err != nil || !s.isUndisturbed(stackQuorate) {
		t.Errorf("%v\n%+v", err, s)
	}
}

func TestStackDoesNotStopUnderNewLockspace(t *testing.T) {
	s := newSite(t, stackPacemaker)
	s.newLockspace = true
	if err := s.adopt(stackQuorate, -1); err == nil || !strings.Contains(err.Error(), "lockspaces") || s.stack != stackPacemaker || s.stopped {
		t.Errorf("%v\n%+v", err, s)
	}
}
