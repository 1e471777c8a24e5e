// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// A session declares a node with standby=off. Before the commit, the node joins and somebody else puts it in standby.
// The commit must report a conflict, and must not leave the attribute with two values.
func TestDeclaredNodeConflictsWithAttributeSetSinceItJoined(t *testing.T) {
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
