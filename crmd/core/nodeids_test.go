// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// restoreNodes replaces the nodes section of the CIB. The argument is a space-separated list of ID=NAME pairs, one
// for each node. The name is also used as the description of the node.
func (c *cluster) restoreNodes(entries string) {
	section := document.New("nodes")
	for entry := range strings.FieldsSeq(entries) {
		id, name, _ := strings.Cut(entry, "=")
		document.Add(section, "node", "id", id, "uname", name, "description", name)
	}
	c.dc().write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpReplace, Section: "nodes", Data: document.Compact(section)})
	})
	c.runFor(5 * time.Second)
}

func TestRestoringABackupWithOtherNodeIDsCausesNoExtraFencing(t *testing.T) {
	parallel(t)
	for _, entries := range variants(t, []string{
		"1=node1 2=node2 3=node3",
		"2=node1 3=node2 1=node3",
		"7=node1 8=node2 9=node3",
		"1=node1 2=node2 3=node3 7=node1 8=node2 9=node3",
		"1=old1 2=old2 3=old3",
		"2=node1",
	}) {
		for _, lostFirst := range variants(t, []bool{false, true}) {
			t.Run(fmt.Sprint(entries, "/lost first=", lostFirst), func(t *testing.T) {
				c := formedCluster(t, 1, fencedConfig())
				if !lostFirst {
					c.restoreNodes(entries)
				}
				lost := c.loseNodeWithoutFencing()
				if lostFirst {
					c.restoreNodes(entries)
				}
				c.dropMessage = nil
				c.awaitRecovery(10 * time.Minute)
				if len(c.fenced) != 1 || c.fenced[lost.name] != 1 {
					c.fatalf("fenced %v, want only %s", c.fenced, lost.name)
				}
				for e := range document.Children(document.Section(c.dc().root, "nodes"), "node") {
					name, was := document.Get(e, "uname"), document.Get(e, "description")
					if name != "node"+document.ID(e) || strings.HasPrefix(was, "node") && was != name {
						c.fatalf("wrong entry: %s", document.Compact(e))
					}
				}
			})
		}
	}
}
