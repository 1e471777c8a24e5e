// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"fmt"
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withoutParents copies an element as a [document.Draft] does, so that no element knows its parent.
func withoutParents(e *etree.Element) *etree.Element {
	c := &etree.Element{Tag: e.Tag, Attr: slices.Clone(e.Attr)}
	for _, child := range e.ChildElements() {
		document.Append(c, withoutParents(child))
	}
	return c
}

// Unpack must give the same result for a document whose elements have no parent pointers. The daemons and CIB
// watchers use documents like that, because they share elements between versions of the CIB.
func TestUnpackWorksWithoutParentPointers(t *testing.T) {
	node := func(id int, task string) string {
		return fmt.Sprintf(`<node_state id="%d" uname="node%[1]d" in_ccm="true" crmd="online" join="member" expected="member">
			<lrm id="%[1]d"><lrm_resources><lrm_resource id="vm" class="ocf" provider="pacemaker" type="Dummy">
			<lrm_rsc_op id="vm_last_0" operation_key="vm_%[2]s_0" operation="%[2]s" call-id="5" rc-code="0" op-status="0"
			 interval="0" transition-key="%[1]d:1:0:00000000-0000-0000-0000-000000000000" last-rc-change="100"
			 migrate_source="node1" migrate_target="node2"/></lrm_resource></lrm_resources></lrm></node_state>`, id, task)
	}
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-4.0" have-quorum="1"><configuration><crm_config/>
		<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
		<resources><primitive id="vm" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/>
		</configuration><status>` + node(1, "migrate_to") + node(2, "migrate_from") + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	for name, doc := range map[string]*etree.Element{"ordinary": root, "shared": withoutParents(root)} {
		c, err := Unpack(doc, Settings{})
		if err != nil {
			t.Fatal(err)
		}
		var active []string
		for _, n := range c.FindResource("vm", MatchExact).ActiveOn {
			active = append(active, n.Name)
		}
		if !slices.Equal(active, []string{"node2"}) {
			t.Errorf("in the %s document, the migrated resource is active on %v, want node2", name, active)
		}
	}
}
