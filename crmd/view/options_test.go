// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestClusterOptionChangesWhenDateRuleExpires(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="set">
		<rule id-ref="window"/><nvpair id="pair" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>
		<constraints><rsc_location id="place" rsc="db"><rule id="window" score="1">
		<date_expression id="end" operation="lt" end="2030-01-01 00:00:00Z"/></rule></rsc_location></constraints>
		</configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Root: root}
	c.Now.Wall = time.Date(2029, 12, 31, 23, 59, 57, 0, time.UTC)
	c.ReadOptions()
	for _, hasEnded := range []bool{false, true} {
		c.Now.Wall = c.Now.Wall.Add(2 * time.Second)
		if changed := c.UpdateTimedOptions(); changed != hasEnded || c.Options.Bool("maintenance-mode") == hasEnded {
			t.Errorf("at %v, the options are %v (changed: %t)", c.Now.Wall, c.Options.Values(), changed)
		}
	}
}
