// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a patchset does not revert a concurrent change. As pcs does, the test dumps the CIB and creates
// a patchset without version numbers. The patchset changes one attribute of a constraint. Before the patchset is
// applied, another client changes a different attribute of that constraint. That second change must survive. In the
// control case, it is made before the dump.
func TestPatchsetDoesNotRevertConcurrentChange(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := chainCluster(t, "order o Optional: c d symmetrical=true")
		c.write("mandatory.xml", 0o600, `<rsc_order id="o" kind="Mandatory"/>`)
		makeMandatory := "cibadmin --modify --scope constraints --xml-file " + c.path("mandatory.xml")
		if !faulty {
			c.run(2, makeMandatory)
		}
		dump := c.run(1, "cibadmin --query")
		c.write("old.xml", 0o600, dump)
		c.write("new.xml", 0o600, strings.Replace(dump, `symmetrical="true"`, `symmetrical="false"`, 1))
		diff := c.command(t.Context(), 1, "quorate", "crm_diff", "--no-version", "-o", c.path("old.xml"), "-n", c.path("new.xml"))
		patchset, _ := diff.Output() // The exit status is 1 if the files differ.
		c.write("patchset.xml", 0o600, string(patchset))
		c.run(2, makeMandatory)
		out, err := c.try(1, "cibadmin --patch --xml-file "+c.path("patchset.xml"))
		if order := c.run(1, "crm configure show o"); !strings.Contains(order, "Mandatory") {
			t.Errorf("the acknowledged change is lost: %s\ncibadmin printed %q (error: %v) for:\n%s", order, out, err, patchset)
		}
	})
}
