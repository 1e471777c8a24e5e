// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a rebase does not create a second entry for a node. The user defines a node with an
// attribute in a configure session. Before the user commits, the node joins for the first time, and the cluster
// creates an entry for it. The rebase must add the attribute to the cluster's entry, because the DC would delete a
// second entry.
func TestRebaseDoesNotDuplicateNewlyJoinedNode(t *testing.T) {
	c := begin(t)
	if err := c.Define(strings.Fields("node newcomer attributes standby=on")); err != nil {
		t.Fatal(err)
	}
	now := begin(t).Root()
	document.Add(document.Section(now, "nodes"), "node", "id", "17", "uname", "newcomer")
	rebased, conflicts := c.Rebase(now)
	nodes := document.Section(rebased.Root(), "nodes")
	entries := nodes.FindElements("node[@uname='newcomer']")
	if len(conflicts) > 0 || len(entries) != 1 || document.ID(entries[0]) != "17" || entries[0].FindElement("*/nvpair[@value='on']") == nil {
		t.Errorf("want one entry with the ID 17 and the attribute, got the conflicts %v and\n%s", conflicts, document.Format(nodes))
	}
}
