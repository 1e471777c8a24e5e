// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
)

// runOvertaken runs a command that must succeed, and returns the resulting CIB. The caller may pass one request
// that simulates a write by a concurrent client. That request is applied after the command has read the CIB, and
// before the command writes anything.
func runOvertaken(t *testing.T, store cib.Store, line, input string, others ...cib.Request) string {
	t.Helper()
	overtaken := &overtakenStore{Store: store, other: make(chan cib.Request, 1)}
	for _, req := range others {
		overtaken.other <- req
	}
	if out, code := runOn(t, &startingDaemon{Store: overtaken, outdated: overtaken}, line, input); code != 0 || len(overtaken.other) > 0 {
		t.Fatalf("exit code %d: %s", code, out)
	}
	root, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	return string(document.Compact(root))
}

func wantText(t *testing.T, text, kept, gone string) {
	t.Helper()
	if !strings.Contains(text, kept) || strings.Contains(text, gone) {
		t.Errorf("want a CIB with %s and without %s, got:\n%.2000s", kept, gone, text)
	}
}

// This test checks that a command changes only what the user asked for. In the first case, the command deletes an
// nvpair that has an id-ref instead of an ID. The other nvpairs in the set must remain. In the other cases, the
// command updates an nvpair that is selected by --id without --name. The nvpair must keep its name.
func TestCommandsLeaveOtherSettingsAlone(t *testing.T) {
	const config = `<configuration><crm_config><cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" value="on"/>` +
		`</cluster_property_set></crm_config><nodes><node id="1" uname="node1"><instance_attributes id="n">` +
		`<nvpair id="s" name="standby" value="yes"/></instance_attributes></node></nodes>` +
		`<resources><primitive id="db" class="lsb" type="x"><instance_attributes id="i">` +
		`<nvpair id="a" name="address" value="192.0.2.1"/><nvpair id-ref="s" name="listen"/></instance_attributes></primitive></resources></configuration>`
	for _, tc := range []struct{ line, kept, gone string }{
		{"crm_resource -r db -d listen", `name="address"`, `name="listen"`},
		{"crm_attribute --id m -v true", `name="maintenance-mode" value="true"`, `name=""`},
		{"crm_attribute -N node1 --id s -v true", `name="standby" value="true"`, `name=""`},
	} {
		t.Run(tc.line, func(t *testing.T) {
			wantText(t, runOvertaken(t, storeWith(t, config), tc.line, ""), tc.kept, tc.gone)
		})
	}
}

func TestAttributeUpdateFailsForUnknownID(t *testing.T) {
	store := storeWith(t, "")
	if out, code := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm_attribute --id m -v true", ""); code == 0 {
		t.Errorf("the command succeeded: %s", out)
	}
}

// This test checks that a command does not delete an element that another client has changed after the command
// read the CIB. For example, "crm_resource --clear --expired" reads the CIB and finds an expired ban. Before the
// deletion is applied, another client extends the ban. The ban must remain.
func TestConcurrentlyChangedElementIsNotDeleted(t *testing.T) {
	const content = `<configuration><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>` +
		`<resources><primitive id="db" class="lsb" type="x"/></resources><constraints>` +
		`<rsc_location id="cli-prefer-db" rsc="db" node="node1" score="INFINITY"/>` +
		`<rsc_location id="cli-ban-db-on-node2" rsc="db"><rule id="r" score="-INFINITY">` +
		`<expression id="n" attribute="#uname" operation="eq" value="node2"/><date_expression id="e" operation="lt" end="2001-01-01"/>` +
		`</rule></rsc_location></constraints></configuration><status><tickets><ticket_state id="main" granted="false"/></tickets></status>`
	for _, tc := range []struct{ line, other, old, changed string }{
		{"crm_resource --clear --expired", `<date_expression id="e" end="2101-01-01"/>`, "2001-01-01", "2101-01-01"},
		{"crm_resource --clear -r db -N node1", `<rsc_location id="cli-prefer-db" node="node2"/>`, `node="node1"`, `node="node2"`},
		{"crm_ticket -t main --cleanup", `<ticket_state id="main" granted="true"/>`, `granted="false"`, `granted="true"`},
	} {
		t.Run(tc.line, func(t *testing.T) {
			wantText(t, runOvertaken(t, storeWith(t, content), tc.line, ""), `id="db"`, tc.old)
			other := cib.Request{Op: cib.OpModify, Data: []byte(tc.other)}
			wantText(t, runOvertaken(t, storeWith(t, content), tc.line, "", other), tc.changed, tc.old)
		})
	}
}

// This test checks that "crm configure confirm" and "crm configure undo" preserve a concurrent change. Each
// command acts on an earlier "commit --confirm" that is still unconfirmed. Another client changes the
// configuration just before the command writes. The command must retry, and the other client's change must remain.
func TestConfirmAndRollbackRetryAfterConcurrentWrite(t *testing.T) {
	for _, line := range []string{"crm configure confirm", "crm -F configure undo"} {
		t.Run(line, func(t *testing.T) {
			store := storeWith(t, "")
			before, err := cibio.Read(t.Context(), store)
			if err != nil {
				t.Fatal(err)
			}
			after := document.Clone(before)
			document.Add(document.Section(after, "resources"), "primitive", "id", "db", "class", "lsb", "type", "x")
			next, err := trial.Begin(before, after, time.Now(), time.Hour)
			if err == nil {
				_, err = store.Do(t.Context(), cib.Request{Op: cib.OpReplace, Data: document.Compact(next)})
			}
			if err != nil {
				t.Fatal(err)
			}
			other := cib.Request{Op: cib.OpCreate, Section: "acls", Data: []byte(`<acl_role id="concurrent"/>`)}
			wantText(t, runOvertaken(t, store, line, "", other), "concurrent", trial.SetID+"-seal")
		})
	}
}

// This test checks that a large patchset does not overwrite another client's concurrent change. The risk exists
// because of how cibadmin converts patchsets: if a patchset has very many changes to one section, cibadmin
// replaces the whole section.
func TestLargePatchKeepsConcurrentWrite(t *testing.T) {
	var config, diff strings.Builder
	for i := range 4600 {
		fmt.Fprintf(&config, `<primitive id="r%d" class="lsb" type="x"/>`, i)
		fmt.Fprintf(&diff, `<change operation="delete" path="/cib/configuration/resources/primitive[@id='r%d']"/>`, i)
	}
	store := storeWith(t, "<configuration><resources>"+config.String()+"</resources></configuration>")
	patchset := `<diff format="2">` + diff.String() + "</diff>"
	overtaken := &overtakenStore{Store: store, other: make(chan cib.Request, 1)}
	overtaken.other <- cib.Request{Op: cib.OpCreate, Section: "resources", Data: []byte(`<primitive id="concurrent" class="lsb" type="x"/>`)}
	// The first attempt coincides with the other client's write, so it is allowed to fail.
	runOn(t, &startingDaemon{Store: overtaken, outdated: overtaken}, "cibadmin --patch -p", patchset)
	wantText(t, runOvertaken(t, store, "cibadmin --patch -p", patchset), "concurrent", `"r0"`)
}
