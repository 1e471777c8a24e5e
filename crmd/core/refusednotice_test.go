// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that the cluster status explains why a member without quorum refuses to start resources. A
// member can lack quorum while the DC has quorum, for example if only the DC has the vote of a quorum device. The
// DC then keeps planning to start resources on that member.
func TestStatusExplainsWhyInquorateMemberStartsNothing(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 17, watchdogConfig())
	c.runFor(5 * time.Second)
	n := c.nodes[(c.dc().i+1)%3]
	c.modify("nodes", `<node id="`+n.name[4:]+`" uname="`+n.name+`"><instance_attributes id="a">
<nvpair id="a1" name="standby" value="on"/></instance_attributes></node>`)
	c.runFor(10 * time.Second)
	notice := func() string {
		for _, pair := range attrs.Find(c.dc().root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: n.name[4:], Name: crmd.AttrStartsRefused}) {
			return document.Get(pair, "value")
		}
		return ""
	}
	view := c.view(n)
	view.Quorate = false
	n.handleEvent(step.Quorum{View: view})
	c.waitFor("the notice", 10*time.Second, func() bool { return strings.Contains(notice(), "has no quorum") })
	n.handleEvent(step.Quorum{View: c.view(n)})
	c.waitFor("the end of the notice", 10*time.Second, func() bool { return notice() == "" })
}
