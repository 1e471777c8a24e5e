// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
)

// A location constraint must still apply if it has a lifetime that has not ended.
func TestLocationWithLifetimeKeepsItsScore(t *testing.T) {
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

// addRenamedReference adds a reference to an nvpair under another name. In the faulty case, the name is not valid in an ID.
func (c *cluster) addRenamedReference(faulty bool) {
	alias := "ab"
	if faulty {
		alias = "a b"
	}
	c.write("new.xml", 0o600, `<primitive id="svc"><meta_attributes id="m"><nvpair id="n" name="x" value="1"/>
<nvpair id-ref="n" name="`+alias+`"/></meta_attributes></primitive>`)
	c.run(1, "cibadmin -M -o resources -x "+c.path("new.xml"))
}

// The scheduler upgrades its input, which must work with any name in a reference.
func TestRenamedReferenceDoesNotPreventRecovery(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.addRenamedReference(faulty)
		c.powerOff(3)
		c.awaitService(1, 2)
	})
}
