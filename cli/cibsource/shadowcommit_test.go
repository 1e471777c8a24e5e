// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/cibsource"
)

// The shadow copy agrees with this node's outdated copy of the CIB, but not with the cluster's. Its commit must still
// take effect.
func TestShadowCommitTakesEffectEvenIfLocalCIBIsOutdated(t *testing.T) {
	maintenance := func(value string) string {
		return `<configuration><crm_config><cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" value="` + value +
			`"/></cluster_property_set></crm_config></configuration>`
	}
	d := &startingDaemon{Store: storeWith(t, maintenance("off")), outdated: storeWith(t, maintenance("on"))}
	shadow, err := cibsource.Read(t.Context(), d.outdated)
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
	root, err := cibsource.Read(t.Context(), d.Store)
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, string(document.Compact(root)), `value="on"`, `value="off"`)
}
