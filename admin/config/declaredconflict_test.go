// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a rebase detects a conflict in the attributes of a node that is new to the cluster. The
// user defines a node with standby=off in a configure session. Before the user commits, the node joins the
// cluster, and another client sets standby=on for it. The rebase must report a conflict, and the node must end up
// with only one standby attribute.
func TestRebaseDetectsConflictInAttributesOfNewNode(t *testing.T) {
	c := begin(t)
	if err := c.Define(strings.Fields("node newcomer attributes standby=off")); err != nil {
		t.Fatal(err)
	}
	now := begin(t).Root()
	node := document.Add(document.Section(now, "nodes"), "node", "id", "17", "uname", "newcomer")
	set := document.Add(node, "instance_attributes", "id", "nodes-17")
	document.Add(set, "nvpair", "id", "nodes-17-standby", "name", "standby", "value", "on")
	rebased, conflicts := c.Rebase(now)
	nodes := document.Section(rebased.Root(), "nodes")
	if values := nodes.FindElements("node[@uname='newcomer']/*/nvpair[@name='standby']"); len(conflicts) == 0 || len(values) != 1 {
		t.Errorf("want a conflict and one value, got the conflicts %v and\n%s", conflicts, document.Format(nodes))
	}
}
