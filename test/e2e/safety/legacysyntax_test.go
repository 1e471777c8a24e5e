// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
)

// This test checks that a location constraint with a <lifetime> element applies as long as the lifetime has not
// ended.
func TestLocationConstraintAppliesDuringLifetime(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		defer c.logStatusAtEnd(1)
		c.loadConfig(1, "location spare svc 50: node2")
		lifetime := ""
		if faulty {
			lifetime = `<lifetime><rule id="r" score="INFINITY"><date_expression id="d" operation="lt" end="2099-01-01"/></rule></lifetime>`
		}
		c.write("new.xml", 0o600, `<rsc_location id="home" rsc="svc" node="node3" score="INFINITY">`+lifetime+`</rsc_location>`)
		c.run(1, "cibadmin -R -o constraints -x "+c.path("new.xml"))
		t.Log(c.try(1, "crm_verify -LV"))
		c.wantServiceUndisturbed()
	})
}

// addRenamedReference adds two nvpairs. The second refers to the first by id-ref, but has its own name. If the
// argument faulty is true, that name contains a space, which is not valid in an XML ID.
func (c *cluster) addRenamedReference(faulty bool) {
	alias := "ab"
	if faulty {
		alias = "a b"
	}
	c.write("new.xml", 0o600, `<primitive id="svc"><meta_attributes id="m"><nvpair id="n" name="x" value="1"/>
<nvpair id-ref="n" name="`+alias+`"/></meta_attributes></primitive>`)
	c.run(1, "cibadmin -M -o resources -x "+c.path("new.xml"))
}

// This test checks that recovery works if an nvpair with an id-ref has a name that is not valid in an XML ID. The
// scheduler upgrades the schema of its input, and that upgrade must accept any such name.
func TestIDRefWithUnusualNameDoesNotPreventRecovery(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.addRenamedReference(faulty)
		c.powerOff(3)
		c.awaitService(1, 2)
	})
}
