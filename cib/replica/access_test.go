// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// enableACLs returns a request that enables ACLs and lets user "u" read the whole CIB. The argument kind, such as
// "write", is the permission that the user gets on the resources section and on the standby attribute.
func enableACLs(kind string) cib.Request {
	return cib.Request{Op: cib.OpModify, Section: "configuration", CanCreate: true, Data: fmt.Appendf(nil, `<configuration>
		<crm_config><cluster_property_set id="o"><nvpair id="o-acl" name="enable-acl" value="true"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="node1"/></nodes>
		<acls><acl_role id="r"><acl_permission id="p0" kind="read" xpath="/cib"/><acl_permission id="p1" kind=%q xpath="//resources"/>
		<acl_permission id="p2" kind=%[1]q xpath="//nvpair[@name='standby']"/></acl_role>
		<acl_target id="u"><role id="r"/></acl_target></acls></configuration>`, kind)}
}

func (r *testGroup) asU(n messaging.NodeID, id uint64, name string) {
	r.step(n, &Write{ID: id, Req: cib.Request{
		Op: cib.OpCreate, Section: "resources", Data: fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, name), User: "u",
	}, Meta: operation.Meta{User: "u"}})
}

func (r *testGroup) setAsU(n messaging.NodeID, id uint64, up cib.AttrUpdate) {
	up.Node, up.User = "node1", "u"
	r.step(n, &SetAttr{ID: id, Up: attrs.Update{NodeID: "1", AttrUpdate: up}})
}

func (r *testGroup) agree() {
	r.t.Helper()
	want := r.cores[1].digest()
	for n, c := range r.cores {
		if c.digest() != want {
			r.t.Errorf("node %d has another document than node 1", n)
		}
	}
}

func isDenied(err error) bool {
	var ce *cib.Error
	return errors.As(err, &ce) && ce.Code == cib.CodeNoPriv && ce.Msg == "Permission denied"
}

// This test checks that every replica evaluates the ACLs at the time when a write is delivered. A user's write
// that is delivered before the user's permission is revoked must be accepted. A write that is sent before the
// revocation but delivered after it must be denied on every node.
func TestEveryReplicaChecksACLs(t *testing.T) {
	r := newGroupOfThree(t)
	all := []messaging.NodeID{1, 2, 3}
	r.step(1, &Write{ID: 1, Req: enableACLs("write")})
	r.deliverAll(all...)
	r.asU(2, 2, "a")
	r.deliverAll(all...)
	r.step(1, &Write{ID: 3, Req: enableACLs("read")})
	r.asU(2, 4, "b")
	r.deliverAll(all...)
	r.asU(2, 5, "c")
	if !isDenied(r.answers[5]) || len(r.sent) > 0 {
		t.Errorf("a denied write returned %v and sent %d messages", r.answers[5], len(r.sent))
	}
	if !r.answered(2) || r.answers[2] != nil || !isDenied(r.answers[4]) {
		t.Errorf("allowed: %v, denied: %v", r.answers[2], r.answers[4])
	}
	if root := r.cores[3].Root(); !has(root, "a") || has(root, "b") {
		t.Errorf("another node has %s", document.Compact(document.Section(root, "resources")))
	}
	r.agree()
	if !slices.ContainsFunc(r.notices, func(s string) bool {
		return strings.Contains(s, "user u: acl: denied: to create /cib/configuration/resources")
	}) {
		t.Errorf("the log does not say why: %v", r.notices)
	}
}

func TestAttributeUpdatesAreCheckedAgainstACLs(t *testing.T) {
	r := newGroupOfThree(t)
	all := []messaging.NodeID{1, 2, 3}
	r.step(1, &Write{ID: 1, Req: enableACLs("write")})
	r.step(1, &SetAttr{ID: 2, Up: attrs.Update{NodeID: "1", AttrUpdate: cib.AttrUpdate{Node: "node1", Name: "terminate", Value: "false"}}})
	// The update above also creates the node_state element that will hold the user's attributes.
	r.deliverAll(all...)
	id := uint64(10)
	for _, tt := range []struct {
		up     cib.AttrUpdate
		denied bool
	}{
		{cib.AttrUpdate{Name: "standby", Value: "on"}, false},
		{cib.AttrUpdate{Name: "standby", Value: "off", Dampen: 1e9}, false},
		{cib.AttrUpdate{Name: "standby", Delete: true}, false},
		{cib.AttrUpdate{Name: "terminate", Value: "true"}, true},
		{cib.AttrUpdate{Name: "terminate", Value: "false"}, true}, // denied even though the value is unchanged
		{cib.AttrUpdate{Name: "terminate", Delete: true}, true},
		{cib.AttrUpdate{Name: "terminate", Value: "true", Dampen: 1e9}, true},
		{cib.AttrUpdate{Name: "terminate", Value: "true", Private: true}, true},
		{cib.AttrUpdate{Name: "term.*", Value: "true", Pattern: true}, true},
		{cib.AttrUpdate{Name: "other", Value: "1"}, true},
		{cib.AttrUpdate{Name: "other", Delete: true}, true},
	} {
		id++
		r.setAsU(2, id, tt.up)
		r.deliverAll(all...)
		if !r.answered(id) || isDenied(r.answers[id]) != tt.denied || !tt.denied && r.answers[id] != nil {
			t.Errorf("%+v: %v", tt.up, r.answers[id])
		}
	}
	r.agree()
	if list := r.cores[3].Attrs("terminate", ""); len(list) != 1 || list[0].Value != "false" {
		t.Errorf("terminate is %v", list)
	}
}
