// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// This test checks that a patchset raises the epoch if it changes the configuration. The target version in the
// test's patchset still has the old epoch. That happens if a patchset is computed from an edited dump of the CIB.
// The epoch must rise anyway, because other clients use the epoch to detect changes.
func TestPatchingConfigurationIncrementsEpoch(t *testing.T) {
	store := storeWith(t, `<status><node_state id="1"/></status>`)
	live, err := cibio.Read(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	edited := document.Clone(live)
	admin, epoch, updates := document.Versions(live)
	document.SetVersions(edited, admin, epoch, updates-1)
	document.Add(document.Section(edited, "resources"), "primitive", "id", "db", "class", "lsb", "type", "x")
	result := runOvertaken(t, store, "cibadmin --patch -p", string(document.Compact(patch.Make(live, edited))))
	wantText(t, result, `id="db"`, fmt.Sprintf(` epoch="%d"`, epoch))
}
