// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// This test checks that the status section of a running node wins a merge against the new status section of
// rebooted nodes. All nodes except node 1 lose power at the same time. Some of them boot and form a ring without
// quorum, and then merge with node 1. If their new status section won, node 1's ticket would be dropped, and the
// cluster would no longer know which resources the absent nodes were running.
func TestStatusSectionOfRebootedNodesLosesMerge(t *testing.T) {
	for name, tc := range map[string]struct{ nodes, rebooted, updates int }{
		"control":                             {nodes: 3, rebooted: 1},
		"the new section has more updates":    {nodes: 3, rebooted: 1, updates: 5},
		"the new section has a greater group": {nodes: 5, rebooted: 2},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, tc.nodes)
			w.quiet = true
			survivor, rebooted := w.nodes[0], w.nodes[1:1+tc.rebooted]
			w.setTicket(survivor, true)
			w.drain()
			w.isolate(survivor)
			for _, n := range w.nodes[1:] {
				w.crash(n)
			}
			w.setAttrOf(survivor, survivor, "pingd", "1")
			for _, n := range rebooted {
				w.start(n)
			}
			for i := range tc.updates {
				data := fmt.Appendf(nil, `<node_state id="2" note="%d"/>`, i)
				w.request(rebooted[0], cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data})
			}
			w.drain()
			w.split(1)
			w.drain()
			wantDropped(t, survivor, false, otherStatus)
		})
	}
}

// In this test, the cluster continues without a paused node. The paused node's status section must lose the merge, even
// though that node still claims to have quorum. Node 3 is paused while node 2 is down, and never notices that it has
// lost quorum. Node 2 returns, and nodes 1 and 2 form a majority and are granted a ticket. Node 2 fails again, and node
// 3 resumes and merges with node 1.
func TestStatusSectionOfPausedNodeLosesMerge(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	survivor, other, paused := w.nodes[0], w.nodes[1], w.nodes[2]
	setHaveQuorum := func(value int) {
		w.request(survivor, cib.Request{Op: cib.OpModify, HeldOnly: true, Data: fmt.Appendf(nil, `<cib have-quorum="%d"/>`, value)})
		w.drain()
	}
	setHaveQuorum(1)
	w.crash(other)
	w.drain()
	w.isolate(paused)
	paused.inbox = nil
	w.start(other)
	w.setTicket(survivor, true)
	w.drain()
	w.crash(other)
	setHaveQuorum(0)
	w.split(1)
	for _, ev := range paused.inbox {
		if view, ok := ev.(*View); ok {
			view.Change.Left = []messaging.MemberChange{{Member: survivor.member, Reason: messaging.ReasonNodeDown}}
		}
	}
	w.drain()
	wantDropped(t, survivor, false, otherStatus)
}
