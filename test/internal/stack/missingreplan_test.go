// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// The outage type describes a test scenario that interrupts a managed service. The cluster is expected to start the
// service again.
type outage struct {
	text    string
	service string
	prepare func(w *world) // optional; runs before the cluster starts
	watch   func(w *world) // optional; runs after each event
}

// mustEnd runs the scenario, and checks that the service is running five minutes after the last step. It ignores
// failures of the simulation's own recovery check (G4), because that check expects unmanaged resources to be
// recovered too.
func (o outage) mustEnd(t *testing.T) {
	t.Helper()
	s, err := Parse(o.text)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(s, io.Discard)
	if o.prepare != nil {
		o.prepare(w)
	}
	w.begin()
	for end := time.Hour; w.now < end && !w.finished; w.advance() {
		if w.script.done() {
			end = min(end, w.now+5*time.Minute)
		}
		if o.watch != nil {
			o.watch(w)
		}
		if w.failure != nil && w.failure.Checker != "G4" {
			t.Fatal(w.failure)
		}
	}
	if w.hostOf(o.service) != nil {
		return
	}
	dc := w.dc()
	root := dc.cib.core.Root()
	plan, err := sched.Schedule(sched.Input{CIB: root, Now: dc.wall()})
	if err != nil {
		t.Fatal(err)
	}
	state, err := status.Unpack(root, status.Settings{Now: dc.wall()})
	if err != nil {
		t.Fatal(err)
	}
	t.Errorf("%s is still stopped at %v. The status has %d failed actions, unclean nodes: %t, and the warnings %q. "+
		"A new plan would do this: %+v", o.service, w.now.Round(time.Second), len(state.Failed),
		slices.ContainsFunc(state.Nodes, func(n *status.Node) bool { return n.Unclean }),
		plan.Warnings, plan.Changes)
}

// mustEndByItself checks that the cluster recovers the service without any further event after the scenario's last
// step. It also runs a control case, which adds an unrelated CIB write to the scenario. That write makes the DC run the
// scheduler again.
func (o outage) mustEndByItself(t *testing.T) {
	t.Helper()
	control := o
	control.text += "\nwrite after=60s"
	t.Run("control with an unrelated write", control.mustEnd)
	t.Run("scenario", o.mustEnd)
}

func addSetting(w *world, tag, set, name, value string) {
	document.Add(document.ByID(w.nodes[0].disk.stored, tag, set), "nvpair", "id", set+"-"+name, "name", name, "value", value)
}

// This test checks that a group with an unmanaged member is recovered after fencing. An administrator makes the
// group's last member unmanaged, and the group's node then loses power. Once the node has been fenced, the managed
// members must start on another node.
func TestPartlyUnmanagedGroupIsRecoveredAfterFencing(t *testing.T) {
	const text = `cluster
resource name=disk group=g prefer=node2
resource name=db group=g
resource name=app group=g
write
power-off node=node2 for=1h after=10s`
	t.Run("control with all members managed", outage{text: text, service: "db"}.mustEnd)
	for _, meta := range [][2]string{{"is-managed", "false"}, {"maintenance", "true"}} {
		t.Run(meta[0], outage{text: text, service: "db", watch: func(w *world) {
			if w.script.next == 1 && w.ledger.last == 1 {
				w.configure(Line{}, "", w.cfg.resource("app").attribute("meta_attributes", "meta", meta[0], meta[1]))
			}
		}}.mustEndByItself)
	}
}

// This test checks that multiple-active=block and multiple-active=stop_only do not prevent the recovery of a VM
// after an interrupted migration. The target node loses power during migrate_from. Only one copy of the VM was
// ever running, and the power loss has ended that copy, so the cluster must start the VM again.
func TestMultipleActivePolicyAllowsRecoveryAfterInterruptedMigration(t *testing.T) {
	const text = `cluster
resource name=vm kind=vm prefer=node2 migrate_from=5s
move resource=vm to=node3
power-off node=node3 for=1h on=migrate_from after=2s`
	t.Run("control with the default policy", outage{text: text, service: "vm"}.mustEnd)
	for _, policy := range []string{"block", "stop_only"} {
		t.Run(policy, outage{text: text, service: "vm", prepare: func(w *world) {
			addSetting(w, "meta_attributes", "vm-meta", "multiple-active", policy)
		}}.mustEndByItself)
	}
}

// This test checks that a service is recovered after fencing has erased the record of the service's fatal error.
// All settings have their default values. A monitor on node2 returns OCF_ERR_CONFIGURED, which bans the service
// from all nodes. Node2 then loses power, and fencing node2 erases the record of that error. The DC must then run
// the scheduler again. Otherwise the service would stay stopped, and the cluster status would not show why.
func TestServiceRestartsOnceTheNodeWithItsFatalErrorIsFenced(t *testing.T) {
	seen := map[*agentRun]bool{}
	outage{service: "web", text: `cluster
resource name=web prefer=node2 stop=5s
crash-service resource=web sick=1
power-off node=node2 for=1h on=stop`, watch: func(w *world) {
		for _, run := range w.machine("node2").agents {
			if done := run.done; !seen[run] {
				seen[run] = true
				run.done = func(res lrmd.Result) {
					if res.ExitCode == outcome.GenericError {
						res.ExitCode = 6 // OCF_ERR_CONFIGURED
					}
					done(res)
				}
			}
		}
	}}.mustEndByItself(t)
}
