// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// Three of five nodes have quorum. Node 3 stores a change of an option and loses power before the others receive it, so
// the change is never acknowledged. The other four then acknowledge a write of the old value in a major term. The three
// have only a minor term if node 5 has just joined for the first time.
func TestWriteOfAnUnchangedValueOutranksAnUnacknowledgedWriteOfAnEarlierMinorTerm(t *testing.T) {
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
