// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
)

// aclCIB defines four users. The user "watcher" may read everything, and "operator" may
// also write the status section. The user "app" may write the history of resource "a". The
// user "one" may write node1's state, except for attributes named "x".
const aclCIB = `<cib><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-acl" name="enable-acl" value="%t"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><group id="g"><primitive id="a"/><primitive id="b"/></group><primitive id="f1"/><primitive id="f2"/></resources>
<acls>
<acl_target id="watcher"><acl_permission id="w" kind="read" xpath="/cib"/></acl_target>
<acl_target id="operator"><acl_permission id="o0" kind="read" xpath="/cib"/><acl_permission id="o1" kind="write" xpath="//status"/></acl_target>
<acl_target id="app"><acl_permission id="a1" kind="write" xpath="//lrm_resource[@id='a']"/>
<acl_permission id="a2" kind="write" xpath="//nvpair[starts-with(@name,'fail-count-a#')]"/><acl_permission id="a3" kind="read" xpath="//primitive[@id='f1']"/></acl_target>
<acl_target id="one"><acl_permission id="n1" kind="write" xpath="//node_state[@id='1'] | //node[@id='1']"/><acl_permission id="n2" kind="deny" xpath="//nvpair[@name='x']"/></acl_target>
</acls></configuration>
<status>
<node_state id="1" uname="node1"><lrm id="1"><lrm_resources><lrm_resource id="a"/></lrm_resources></lrm>
<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="s1-a" name="fail-count-a#start_0" value="1"/></instance_attributes></transient_attributes></node_state>
<node_state id="2" uname="node2"><lrm id="2"><lrm_resources><lrm_resource id="a"/><lrm_resource id="b:1"/></lrm_resources></lrm>
<transient_attributes id="2"><instance_attributes id="s2"><nvpair id="s2-b" name="fail-count-b#start_0" value="1"/><nvpair id="s2-x" name="x" value="1"/></instance_attributes></transient_attributes></node_state>
</status></cib>`

func rightsOf(t *testing.T, on bool, user string) Rights {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, aclCIB, on))
	if err != nil {
		t.Fatal(err)
	}
	return RightsOf(root, acl.User{Name: user})
}

func TestCallsRequireWritePermission(t *testing.T) {
	clean := func(rsc, node string) func(Rights) error {
		return func(r Rights) error { return r.ToCleanup(crmd.CleanupRequest{Resource: rsc, Node: node}) }
	}
	for _, c := range []struct {
		what string
		call func(Rights) error
		may  string // the users, besides the privileged ones, who may make the call
	}{
		{"fence node1", func(r Rights) error { return r.ToFence("node1") }, "operator one"},
		{"fence node2", func(r Rights) error { return r.ToFence("NODE2") }, "operator"},
		{"fence an unknown node", func(r Rights) error { return r.ToFence("node3") }, ""},
		{"clear the fencing history of all nodes", func(r Rights) error { return r.ToFence("*") }, "operator"},
		{"remove node1", func(r Rights) error { return r.ToRemove("node1") }, "one"},
		{"remove node2", func(r Rights) error { return r.ToRemove("node2") }, ""},
		{"fail", Rights.ToFail, ""},
		{"clean up a", clean("a", ""), "operator app"},
		{"clean up a on node1", clean("a", "node1"), "operator app one"},
		{"clean up b on node1, which has no history of it", clean("b", "node1"), "operator one"},
		{"clean up b", clean("b", "node2"), "operator"},
		{"clean up g", clean("g", ""), "operator"},
		{"clean up all", clean("", ""), "operator"},
		{"clean up all of node1", clean("", "node1"), "operator one"},
	} {
		for _, user := range []string{"", "root", "hacluster", "watcher", "operator", "app", "one", "stranger"} {
			err := c.call(rightsOf(t, true, user))
			may := (acl.User{Name: user}).Privileged() || slices.Contains(strings.Fields(c.may), user)
			if may && err != nil || !may && !errors.Is(err, crmd.ErrDenied) {
				t.Errorf("%s by %q: %v", c.what, user, err)
			}
			if err := c.call(rightsOf(t, false, user)); err != nil {
				t.Errorf("%s by %q with ACLs disabled: %v", c.what, user, err)
			}
		}
		if err := c.call(RightsOf(nil, acl.User{Name: "watcher"})); err == nil {
			t.Errorf("%s was allowed although the CIB is not known yet", c.what)
		}
	}
}

func TestFencingHistoryHidesUnreadableNodesAndDevices(t *testing.T) {
	events := []crmd.FenceEvent{
		{ID: "1", Target: "node1", Device: "f1", Reason: "r"}, {ID: "2", Target: "node2", Device: "f2", Reason: "r"}, {ID: "3", Target: "node9"},
	}
	for user, want := range map[string]string{
		"root": "1 f1 r, 2 f2 r, 3  , devices f1 f2", "watcher": "1 f1 r, 2 f2 r, 3  , devices f1 f2",
		"app": "devices f1", "one": "1  , devices ", "stranger": "devices ",
	} {
		r := rightsOf(t, true, user)
		got := ""
		for _, e := range r.History(slices.Clone(events)) {
			got += e.ID + " " + e.Device + " " + e.Reason + ", "
		}
		got += "devices " + strings.Join(r.Devices([]string{"f1", "f2"}), " ")
		if got != want {
			t.Errorf("%s sees %q, want %q", user, got, want)
		}
	}
}
