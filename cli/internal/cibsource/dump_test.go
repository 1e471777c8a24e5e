// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// storeWithOutdatedDump returns a CIB store and an earlier dump of its CIB. After the dump was taken, a resource
// started, a ticket was revoked, and the DC and the quorum state changed. The store and the dump have the same
// configuration.
func storeWithOutdatedDump(t *testing.T) (cib.Store, *etree.Element) {
	t.Helper()
	status := func(operation string, granted bool) string {
		return fmt.Sprintf(`<status><node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="db">`+
			`<lrm_rsc_op id="db_last_0" operation=%q/></lrm_resource></lrm_resources></lrm></node_state>`+
			`<tickets><ticket_state id="main" granted="%t"/></tickets></status>`, operation, granted)
	}
	store := storeWith(t, status("stop", true))
	modify := func(data string) {
		if _, err := store.Do(t.Context(), cib.Request{Op: cib.OpModify, Data: []byte(data)}); err != nil {
			t.Fatal(err)
		}
	}
	modify(`<cib have-quorum="1" dc-uuid="2"/>`)
	dump, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	modify(`<cib have-quorum="0" dc-uuid="1"/>`)
	modify("<cib>" + status("start", false) + "</cib>")
	return store, dump
}

func wantClusterStateKept(t *testing.T, result string) {
	t.Helper()
	wantText(t, result, `operation="start"`, `operation="stop"`)
	wantText(t, result, `granted="false"`, `granted="true"`)
	wantText(t, result, `have-quorum="0"`, `have-quorum="1"`)
	wantText(t, result, `dc-uuid="1"`, `dc-uuid="2"`)
}

func TestImportingCIBDumpKeepsCurrentClusterState(t *testing.T) {
	for _, options := range []string{"--modify --scope configuration", "--modify", "--create", "--modify --xpath /cib", "--replace --force"} {
		t.Run(options, func(t *testing.T) {
			store, dump := storeWithOutdatedDump(t)
			document.Add(document.Section(dump, "resources"), "primitive", "id", "web", "class", "lsb", "type", "x")
			result := runOvertaken(t, store, "cibadmin -p "+options, string(document.Compact(dump)))
			wantClusterStateKept(t, result)
			if !strings.Contains(result, `id="web"`) {
				t.Errorf("the edit is missing:\n%s", result)
			}
		})
	}
}

func TestExplicitScopeAllowsModifyingStatusSection(t *testing.T) {
	store, dump := storeWithOutdatedDump(t)
	result := runOvertaken(t, store, "cibadmin -p --modify --scope status", string(document.Compact(dump)))
	wantText(t, result, `granted="true"`, `granted="false"`)
}

// This test checks that a schema change does not restore an old DC or quorum state. The user changes validate-with
// in an old dump of the CIB and applies the result. The resulting request contains all attributes of the root
// element, including the dump's outdated dc-uuid and have-quorum. These two values must be ignored.
func TestSchemaChangeDoesNotRestoreOldClusterState(t *testing.T) {
	for _, command := range []string{"--patch", "--modify"} {
		t.Run(command, func(t *testing.T) {
			store, dump := storeWithOutdatedDump(t)
			_, _, updates := document.Versions(dump)
			input := document.Clone(dump)
			document.Set(input, "validate-with", "pacemaker-3.7")
			if command == "--patch" {
				input = patch.Make(dump, input)
				patch.WithoutVersions(input)
			}
			result := runOvertaken(t, store, "cibadmin -p "+command, string(document.Compact(input)))
			wantClusterStateKept(t, result)
			wantText(t, result, "pacemaker-3.7", "pacemaker-3.9")
			wantText(t, result, fmt.Sprintf(`num_updates="%d"`, updates+3), fmt.Sprintf(`num_updates="%d"`, updates+1))
		})
	}
}
