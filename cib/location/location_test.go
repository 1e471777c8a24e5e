// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package location

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestElementsHaveStableIDs(t *testing.T) {
	until := time.Unix(1e9, 0)
	for want, c := range map[string]Constraint{
		`<rsc_location id="a" rsc="db" node="n" score="0" resource-discovery="never"/>`: {
			ID: "a", Resource: "db", Node: "n", Score: "0", Discovery: "never",
		},
		`<rsc_location id="a" rsc="db"><rule id="a-rule" score="1">` +
			`<expression id="a-expression" attribute="x" operation="defined"/></rule></rsc_location>`: {
			ID: "a", Resource: "db", Attribute: "x", Score: "1",
		},
		`<rsc_location id="cli-prefer-db" rsc="db" role="Started"><rule id="cli-prefer-rule-db" score="1" boolean-op="and">` +
			`<expression id="cli-prefer-expr-db" attribute="#uname" operation="eq" value="n" type="string"/>` +
			`<date_expression id="cli-prefer-lifetime-end-db" operation="lt" end="2001-09-09 01:46:40Z"/></rule></rsc_location>`: {
			ID: PreferID("db"), Resource: "db", Node: "n", Score: "1", Role: "Started", Until: until,
		},
		`<rsc_location id="cli-ban-db-on-n" rsc="db" role="Promoted">` +
			`<rule id="cli-ban-db-on-n-rule" score="-1" boolean-op="and" role="Promoted">` +
			`<expression id="cli-ban-db-on-n-expr" attribute="#uname" operation="eq" value="n" type="string"/>` +
			`<date_expression id="cli-ban-db-on-n-lifetime" operation="lt" end="2001-09-09 01:46:40Z"/></rule></rsc_location>`: {
			ID: BanID("db", "n"), Resource: "db", Node: "n", Score: "-1", Role: "Promoted", Until: until,
		},
	} {
		if got := string(document.Compact(c.Element())); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
