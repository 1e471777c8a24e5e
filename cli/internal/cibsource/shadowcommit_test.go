// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that committing a shadow copy takes effect even if this node's CIB is outdated. The shadow copy
// and the outdated CIB both have maintenance-mode=on, so the commit appears to change nothing. However, the
// cluster's current CIB has maintenance-mode=off. After the commit, the value must be "on".
func TestShadowCommitTakesEffectEvenIfTheLocalCIBIsOutdated(t *testing.T) {
	maintenance := func(value string) string {
		return `<configuration><crm_config><cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" value="` + value +
			`"/></cluster_property_set></crm_config></configuration>`
	}
	d := &startingDaemon{Store: storeWith(t, maintenance("off")), outdated: storeWith(t, maintenance("on"))}
	shadow, err := cibio.Read(t.Context(), d.outdated)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "shadow.plan"), document.Format(shadow), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, code := runOn(t, d, "CIB_shadow_dir="+dir+" crm -F cib commit plan", ""); code != 0 {
		t.Fatalf("exit code %d: %s", code, out)
	}
	root, err := cibio.Read(t.Context(), d.Store)
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, string(document.Compact(root)), `value="on"`, `value="off"`)
}
