// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

func TestMigrateFromCarriesTheTransitionKeyOfASuccessfulMigrateTo(t *testing.T) {
	const source = `<node_state id="3" uname="node3"><lrm id="3"><lrm_resources><lrm_resource id="vm">` +
		`<lrm_rsc_op id="vm_migrate_to_0" operation="migrate_to" transition-key="key" migrate_target=%q rc-code=%q/>` +
		`</lrm_resource></lrm_resources></lrm></node_state>`
	action := graph.Action{
		Operation:  "migrate_from",
		OnNode:     "node2",
		Primitive:  &graph.Primitive{ID: "vm"},
		Attributes: []graph.Attr{{Name: "CRM_meta_migrate_source", Value: "node3"}},
	}
	for name, c := range map[string]struct{ states, want string }{
		"success":        {fmt.Sprintf(source, "node2", "0"), "key"},
		"failure":        {fmt.Sprintf(source, "node2", "1"), ""},
		"pending":        {fmt.Sprintf(source, "node2", "193"), ""},
		"another target": {fmt.Sprintf(source, "node1", "0"), ""},
		"no history":     {"", ""},
	} {
		sent := withMigrateToKey(controllerWith(t, c.states).Cluster, action)
		if got := sent.Attr(history.MigrateToKeyParam); got != c.want {
			t.Errorf("%s: key = %q, want %q", name, got, c.want)
		}
	}
}

func TestTransitionKeysArePreservedOnlyForFinishedMigrations(t *testing.T) {
	state := func(id, record string) string {
		return `<node_state id="` + id + `" uname="node` + id + `"><lrm><lrm_resources><lrm_resource id="vm">` +
			`<lrm_rsc_op ` + record + `/></lrm_resource></lrm_resources></lrm></node_state>`
	}
	sources := state("1", `operation="migrate_to" transition-key="earlier"`) +
		state("3", `operation="migrate_to" transition-key="own"`) +
		state("4", `operation="migrate_to" transition-key="unfinished"`)
	for opStatus, want := range map[string]string{"0": "[earlier own]", "-1": "[earlier]"} {
		c := controllerWith(t, sources+state("2", `operation="migrate_from" op-status="`+opStatus+`"`)).Cluster
		status.SetMigrateToKey(migrateFromRecord(c.HistoryOf("2", "vm")), "own earlier erased")
		if got := fmt.Sprint(finishedMigrations(c, "node2", "vm")); got != want {
			t.Errorf("op-status %s: keys = %s, want %s", opStatus, got, want)
		}
	}
}
