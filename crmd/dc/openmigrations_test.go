// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/view"
)

func TestMigrationStaysOpenOnlyIfSourceMayStillDeliverIt(t *testing.T) {
	const (
		record = `<lrm id="3"><lrm_resources><lrm_resource id="vm"><lrm_rsc_op id="vm_migrate_to_0" operation="migrate_to" ` +
			`migrate_target="node2" op-longest-timeout="60000" RESULT/></lrm_resource></lrm_resources></lrm>`
		listed = `open_migrations="vm=node2" open_migrations_timeout="60000"`
	)
	pending := strings.Replace(record, "RESULT", `call-id="-1" op-status="-1"`, 1)
	finished := strings.Replace(record, "RESULT", `call-id="4" op-status="0" rc-code="0"`, 1)
	order := []view.MigrationOrder{{Resource: "vm", Source: "3", Target: "node2", Key: "key", Timeout: time.Minute}}
	for title, tc := range map[string]struct {
		history          string
		orders           []view.MigrationOrder
		isCutOff, isOpen bool
	}{
		"pending":      {pending, nil, true, true},
		"unrecorded":   {"", order, true, true},
		"finished":     {finished, nil, true, false},
		"switched off": {pending, order, false, false},
	} {
		t.Run(title, func(t *testing.T) {
			d := controllerWith(t, `<node_state id="2" uname="node2"/><node_state id="3" uname="node3">`+tc.history+`</node_state>`)
			d.MigrationOrders = tc.orders
			source := d.Peers.Get(3)
			source.Name, d.Record(source).AwaitsUnfencing = "node3", tc.isCutOff
			d.states.markDown(source, nil)
			before, _, _ := strings.Cut(writesOf(d.Take()), strings.TrimPrefix(view.StatePath("3", "lrm"), "/cib"))
			if strings.Contains(before, listed) != tc.isOpen {
				t.Errorf("want the migration listed: %t; the writes before the erasure are:\n%s", tc.isOpen, before)
			}
		})
	}
}

func TestNextDCClosesMigrationAfterTimeoutAndProbe(t *testing.T) {
	const closed = `open_migrations=""`
	d := controllerWith(t, `<node_state id="3" uname="node3" open_migrations="vm=node2" open_migrations_timeout="60000"/>`+
		`<node_state id="2" uname="node2"><lrm id="2"><lrm_resources><lrm_resource id="vm">`+
		`<lrm_rsc_op id="vm_last_0" operation="stop" call-id="5" rc-code="0" op-status="0"/></lrm_resource></lrm_resources></lrm></node_state>`)
	d.states.verifyOpenMigrations()
	d.Now.Mono += time.Minute
	d.states.closeMigrations()
	if got := writesOf(d.Take()); got != "" {
		t.Fatalf("the DC writes before the source has ended its agent:\n%s", got)
	}
	d.Now.Mono += killGrace
	d.states.closeMigrations()
	if got := writesOf(d.Take()); !strings.Contains(got, `unprobed_migrations="vm=node2"`) || strings.Contains(got, closed) {
		t.Fatalf("the migration must stay open until the target has forgotten its history, but the DC writes:\n%s", got)
	}
	d.states.migrations[0].answered = true
	d.states.closeMigrations()
	if got := writesOf(d.Take()); !strings.Contains(got, closed) {
		t.Errorf("the DC does not close the migration, but writes:\n%s", got)
	}
}
