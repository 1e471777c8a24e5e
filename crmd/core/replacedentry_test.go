// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a node attribute is not lost while the DC changes the ID in a node's entry. The node
// crashes and returns with a new node ID, as a replacement machine would. An administrator sets the attribute just
// as the DC rewrites the entry.
func TestAttributeUpdateIsNotLostWhileNodeIDChanges(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 941, unfencedConfig())
	n := c.nodes[(c.dc().i+1)%3]
	update := cib.Request{Op: cib.OpModify, Section: "nodes", Data: fmt.Appendf(nil,
		`<node id="%d"><instance_attributes id="nodes-x"><nvpair id="rack" name="rack" value="7"/></instance_attributes></node>`, n.id)}
	c.crash(n.i)
	c.waitFor("failover", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })

	isUpdated := false
	c.dropWrite = func(dc *simNode, req cib.Request) bool {
		if !isUpdated && req.Op == cib.OpReplace && bytes.HasPrefix(req.Data, []byte(`<node id="17"`)) {
			isUpdated = true
			dc.write(0, func(o *simNode) (cib.Version, error) { return o.apply(update) })
		}
		return false
	}
	n.id = 17
	c.boot(n.i)
	c.waitFor("return", 10*time.Second, func() bool { return isUpdated && c.isIdle() && c.allJoined() })

	nodes := document.Section(c.dc().root, "nodes")
	entry := document.ChildWith(nodes, "node", "uname", n.name)
	if len(nodes.ChildElements()) != 3 || document.ID(entry) != "17" || document.Child(entry, "instance_attributes") == nil {
		c.fatalf("want one entry for %s with the ID 17 and the new attribute, got\n%s", n.name, document.Format(nodes))
	}
}
