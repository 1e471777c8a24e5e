// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a command says so if a part of what it was asked to write has no effect.
func TestIneffectiveWriteIsReported(t *testing.T) {
	store := storeWith(t, `<configuration><crm_config><cluster_property_set id="o">`+
		`<nvpair id="off" name="stop-all-resources" value="false"/><nvpair name="maintenance-mode" id-ref="off"/>`+
		`</cluster_property_set></crm_config></configuration>`+
		`<status><tickets><ticket_state id="site" granted="true"/></tickets></status>`)
	shadow, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	document.Set(document.ByID(shadow, "ticket_state", "site"), "granted", "false")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "shadow.plan"), document.Format(shadow), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ line, want string }{
		{"CIB_shadow_dir=" + dir + " crm_shadow --commit plan --all --force", "the status section was not committed"},
		{"crm_attribute --name maintenance-mode --update true", "the new value has no effect"},
	} {
		if out, _ := runOn(t, &startingDaemon{Store: store, outdated: store}, tc.line, ""); !strings.Contains(out, tc.want) {
			t.Errorf("%s printed %q, want %q", tc.line, out, tc.want)
		}
	}
}
