// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cli/cibsource"
)

// A patchset that changes the configuration must raise the epoch, because other clients use the epoch to detect
// changes. This holds even if the patchset specifies the old epoch for its result, as it does when it is computed
// from an edited dump of the CIB.
func TestPatchThatChangesConfigurationRaisesEpoch(t *testing.T) {
	store := storeWith(t, `<status><node_state id="1"/></status>`)
	live, err := cibsource.Read(t.Context(), store)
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
