// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// A monitor's interval and timeout can be written with various units. The graph must contain them
// in milliseconds.
func TestOperationDurationsAcceptUnits(t *testing.T) {
	const cib = `<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="OFF"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="alpha"/></nodes>
		<resources><primitive id="shop" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="m" name="monitor" interval="%s" timeout="%s"/></operations></primitive></resources>
		<constraints/></configuration><status><node_state id="1" uname="alpha" in_ccm="1" crmd="online" join="member" expected="member"/></status></cib>`
	for _, c := range []struct {
		interval, timeout string
		ms, timeoutMS     string
	}{
		{"10 seconds", "2 minutes", "10000", "120000"},
		{"1minute", "PT2M", "60000", "120000"},
		{"1.5s", "5MIN", "1000", "300000"},
		{"1 hour", "90 sec", "3600000", "90000"},
		{"7", "some time", "7000", "20000"},
	} {
		found := false
		for _, syn := range schedule(t, parse(t, fmt.Sprintf(cib, document.EscapeAttr(c.interval), document.EscapeAttr(c.timeout)))).Graph.Synapses {
			for _, a := range syn.Actions {
				if a.Operation == "monitor" && a.Attr("CRM_meta_interval") != "" && a.Attr("CRM_meta_interval") != "0" {
					found = true
					if ms, timeout := a.Attr("CRM_meta_interval"), a.Attr("CRM_meta_timeout"); ms != c.ms || timeout != c.timeoutMS {
						t.Errorf("interval %q, timeout %q: got %s ms and %s ms, want %s and %s", c.interval, c.timeout, ms, timeout, c.ms, c.timeoutMS)
					}
				}
			}
		}
		if !found {
			t.Errorf("interval %q: no monitor", c.interval)
		}
	}
}
