// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// Pacemaker 2.1 reads a missing rc-code as 0, and CIBs that were written by hand rely on that. Quorate's controllers
// always write the attribute, so in their CIB such an entry proves nothing.
func TestEntryWithoutExitCodeSucceedsOnlyOutsideQuorate(t *testing.T) {
	for _, tc := range []struct {
		name, dcVersion, attrs string
		isActive, isIgnored    bool
	}{
		{name: "start", attrs: `operation="start" op-status="0"`, isActive: true},
		{name: "probe", attrs: `operation="monitor" op-status="0"`, isActive: true},
		{name: "stop", attrs: `operation="stop" op-status="0"`},
		{name: "pending stop", attrs: `operation="stop" op-status="-1"`, isActive: true},
		{name: "stop that timed out", attrs: `operation="stop" op-status="2"`, isActive: true},
		{name: "no status", attrs: `operation="start"`, isIgnored: true},
		{name: "Quorate's DC", dcVersion: "2.1.5-quorate", attrs: `operation="stop" op-status="0"`, isIgnored: true},
		{name: "Quorate's record", attrs: `operation="stop" op-status="0" op-sequence="1"`, isIgnored: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root, err := document.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="v" name="dc-version" value=%q/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n"/></nodes><resources><primitive id="r" class="lsb" type="x"/></resources></configuration>
<status><node_state id="1" uname="n" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
<lrm_resources><lrm_resource id="r" class="lsb" type="x">
<lrm_rsc_op id="r_last_0" call-id="4" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" %s/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`, tc.dcVersion, tc.attrs))
			if err != nil {
				t.Fatal(err)
			}
			before := document.Clone(root)
			c, err := Unpack(root, Settings{})
			if err != nil {
				t.Fatal(err)
			}
			r := c.FindResource("r", MatchExact)
			isIgnored := slices.ContainsFunc(c.Errors, func(e string) bool { return strings.Contains(e, "invalid result") })
			if isActive := len(r.ActiveOn) > 0; isActive != tc.isActive || isIgnored != tc.isIgnored {
				t.Errorf("active: %t, want %t; errors: %q", isActive, tc.isActive, c.Errors)
			}
			if !document.Equal(root, before) {
				t.Errorf("the document was changed to\n%s", document.Format(root))
			}
		})
	}
}
