// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that an acknowledged no-op write wins a merge against an unacknowledged
// write from an earlier minor term. The steps are:
//
//  1. Nodes 1 and 2 are cut off. Nodes 3 to 5 have quorum, but establish only a minor term,
//     because node 5 is new and does not yet count toward a majority.
//  2. Node 3 stores a new value for an option, and loses power before any other node
//     receives the write.
//  3. The remaining four nodes merge and establish a major term.
//  4. A client sets the option to the old value. This is a no-op, because these four nodes
//     still have that value.
//  5. Node 3 returns. The old value must remain.
func TestNoOpWriteWinsAMergeAgainstAnUnacknowledgedWrite(t *testing.T) {
	for name, isNew := range map[string]bool{"node 5 is new": true, "control: node 5 has joined before": false} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 5)
			a, b, c, e := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[4]
			set := func(n *node, value string) {
				n.asked[n.next+1] = "set " + value
				delete(w.acked, "set "+value)
				w.request(n, cib.Request{
					Op: cib.OpModify, Section: "crm_config", CanCreate: true,
					Data: []byte(`<cluster_property_set id="o"><nvpair id="x" name="x" value="` + value + `"/></cluster_property_set>`),
				})
			}
			set(a, "old")
			w.drain()
			if !isNew {
				w.start(e)
				w.drain()
			}
			w.cutOff(a, b)
			if isNew {
				w.start(e)
				w.drain()
			}
			set(c, "new")
			w.handle(c, &Deliver{From: c.member, Body: w.sent[c.id][0]})
			w.save(c)
			w.crash(c)
			w.cutOff()
			set(a, "old")
			w.drain()
			if !w.acked["set old"] || w.acked["set new"] || a.core.auth.standing != standingMajority {
				t.Fatal("the scenario did not go as planned")
			}
			w.healAndDrain()
			if got := document.Get(document.ByID(a.core.Root(), "nvpair", "x"), "value"); got != "old" {
				t.Errorf("the value is %q, although a majority acknowledged \"old\" later", got)
			}
		})
	}
}
