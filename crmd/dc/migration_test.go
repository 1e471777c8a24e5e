// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

func TestNewDCProbesTargetOfInterruptedMigration(t *testing.T) {
	const (
		target = `<node_state id="2" uname="node2"><lrm id="2"><lrm_resources><lrm_resource id="vm">` +
			`<lrm_rsc_op id="vm_last_0" operation="stop" call-id="5" rc-code="0" op-status="0"/>` +
			`</lrm_resource></lrm_resources></lrm></node_state>`
		source = `<node_state id="3" uname="node3"><lrm id="3"><lrm_resources><lrm_resource id="vm">` +
			`<lrm_rsc_op id="vm_migrate_to_0" operation="migrate_to" migrate_target="node2" call-id="-1" op-status="-1"/>` +
			`</lrm_resource></lrm_resources></lrm></node_state>`
		note = `unprobed_migrations="vm=node2"`
	)

	// The migration's source is fenced before the target has joined, so the DC cannot probe the target yet.
	first := controllerWith(t, target+source)
	first.states.markRemoteDown("3", nil)
	before, _, erased := strings.Cut(writesOf(first.Take()), strings.TrimPrefix(view.StatePath("3", "lrm"), "/cib"))
	if !erased || !strings.Contains(before, note) {
		t.Fatalf("the migration is not noted before the source's history is erased:\n%s", before)
	}

	second := controllerWith(t, target+`<node_state id="3" uname="node3" `+note+`/>`)
	second.states.reprobeTargets()
	if got := writesOf(second.Take()); got != "" {
		t.Fatalf("the next DC writes before the target has joined:\n%s", got)
	}
	n := second.Peers.Get(2)
	n.Name, n.Ring, n.Member = "node2", true, messaging.MemberID{Node: 2, Client: 1}
	id := second.joins.round.Offer([]messaging.MemberID{n.Member})
	second.joins.round.Request(n.Member, id)
	second.joins.round.Finalize(n.Member)
	second.joins.round.Confirm(n.Member, id)
	second.states.reprobeTargets()
	got := writesOf(second.Take())
	if !strings.Contains(got, strings.TrimPrefix(view.HistoryPath("2", "vm"), "/cib")) || strings.Contains(got, "unprobed_migrations") {
		t.Fatalf("the next DC must delete the target's history and keep the note, but writes:\n%s", got)
	}

	// The resource's history has been deleted from the CIB, but the target reports that it has failed to erase its
	// local copy.
	rsc := second.HistoryOf("2", "vm")
	rsc.Parent().RemoveChild(rsc)
	second.OnForgotten(&wire.Forgotten{ID: second.states.migrations[0].request, Why: "lrmd is restarting"})
	second.states.reprobeTargets()
	if got := writesOf(second.Take()); got != "" {
		t.Fatalf("the DC must keep the note and wait after an error, but writes:\n%s", got)
	}
	second.Now.Mono += minBackoff
	second.states.reprobeTargets()
	if second.states.migrations[0].request == "" {
		t.Fatal("the DC does not ask the target again")
	}

	second.OnForgotten(&wire.Forgotten{ID: second.states.migrations[0].request})
	second.states.reprobeTargets()
	if got := writesOf(second.Take()); !strings.Contains(got, `unprobed_migrations=""`) {
		t.Errorf("the next DC must delete the note once the target has answered, but writes:\n%s", got)
	}
}

// This test checks that the DC keeps tracking an interrupted migration while its copy of the CIB is behind. That
// copy might not yet show the history that the target wrote when it joined. If that history shows the resource as
// stopped, the target needs a new probe.
func TestInterruptedMigrationStaysTrackedWhileCIBLags(t *testing.T) {
	d := controllerWith(t, `<node_state id="2" uname="node2"/><node_state id="3" uname="node3" unprobed_migrations="vm=node2"/>`)
	d.writer.requireVersion(cib.Version{AdminEpoch: 9})
	if d.states.reprobeTargets(); len(d.states.migrations) != 1 {
		t.Fatal("the migration is dropped while the CIB is behind")
	}
	d.writer.forgetVersion()
	if d.states.reprobeTargets(); len(d.states.migrations) != 0 {
		t.Error("the migration is kept although its target has no history")
	}
}

// This test checks that a new DC detects an interrupted migration whose migrate_to record was erased before this
// DC took over. The only remaining evidence is the [view.MigrationOrder], which shows that a migrate_to action was
// sent to the source.
func TestNewDCDetectsMigrationDespiteErasedHistory(t *testing.T) {
	d := controllerWith(t, `<node_state id="3" uname="node3"/><node_state id="2" uname="node2"><lrm id="2"><lrm_resources>`+
		`<lrm_resource id="vm"><lrm_rsc_op id="vm_last_0" operation="monitor" call-id="5" rc-code="7" op-status="0"/>`+
		`</lrm_resource></lrm_resources></lrm></node_state>`)
	d.MigrationOrders = []view.MigrationOrder{{Resource: "vm", Source: "3", Target: "node2"}}
	d.states.findErasedMigrations()
	if got := d.states.migrations; len(got) != 1 || !got[0].fenced || got[0].target != "node2" {
		t.Errorf("got the migrations %+v, want one whose target is to be probed", got)
	}
}

func TestMigrationCompletesOnlyIfOperationRecordsMatch(t *testing.T) {
	const (
		dc, otherDC = "11111111-2222-3333-4444-555555555555", "66666666-2222-3333-4444-555555555555"

		states = `<node_state id="3" uname="node3"/><node_state id="2" uname="node2"><lrm id="2"><lrm_resources>` +
			`<lrm_resource id="vm"><lrm_rsc_op id="vm_migrate_from_0" operation="migrate_from" op-status="0" ` +
			`transition-key=%q migrate_source=%q rc-code=%q/></lrm_resource></lrm_resources></lrm></node_state>`
	)
	for name, c := range map[string]struct {
		key, source, rc string
		interrupted     bool
	}{
		"same transition":    {"2:5:0:" + dc, "node3", "0", false},
		"later transition":   {"2:6:0:" + dc, "node3", "0", false},
		"earlier transition": {"2:4:0:" + dc, "node3", "0", true},
		"another DC":         {"2:5:0:" + otherDC, "node3", "0", true},
		"another source":     {"2:5:0:" + dc, "node1", "0", true},
		"failure":            {"2:5:0:" + dc, "node3", "1", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := controllerWith(t, fmt.Sprintf(states, c.key, c.source, c.rc)).states
			s.MigrationOrders = []view.MigrationOrder{{Resource: "vm", Source: "3", Target: "node2", Key: "1:5:0:" + dc}}
			s.NoteArrivals()
			s.takeMigrationOrders(func(string) bool { return true })
			if got := len(s.migrations) > 0; got != c.interrupted {
				t.Errorf("interrupted = %v, want %v", got, c.interrupted)
			}
		})
	}
}
