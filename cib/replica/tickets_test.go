// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
)

func (w *simCluster) setTicket(n *node, granted bool) {
	data := fmt.Appendf(nil, `<tickets><ticket_state id="main" granted="%t"/></tickets>`, granted)
	w.request(n, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data})
}

// This test checks that the return of a fenced node does not revoke the ticket of the surviving node. A two_node
// cluster splits. Node 1 fences node 2 and keeps quorum. Node 2 then boots, and joins the ring before its cibd
// starts. Node 1 must still hold the ticket after the two CIBs have merged.
func TestSurvivorKeepsTicketWhenFencedNodeReturns(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster, survivor, fenced *node){
		"control": func(w *simCluster, _, _ *node) { w.drain() },
		"the survivor's disk is full during the split": func(w *simCluster, survivor, _ *node) {
			survivor.diskFails = true
			w.drain(survivor)
			w.save(survivor)
			w.drain(survivor)
		},
		"the other cibd restarts before the fencing": func(w *simCluster, _, fenced *node) {
			w.drain()
			w.kill(fenced)
			w.start(fenced)
			w.drain()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 2)
			w.quiet = true
			w.tieBreaker = func(int) bool { return true }
			survivor, fenced := w.nodes[0], w.nodes[1]
			w.request(survivor, cib.Request{Op: cib.OpModify, Data: []byte(`<cib have-quorum="1"/>`)})
			w.setTicket(survivor, true)
			w.drain()
			w.isolate(fenced)
			fault(w, survivor, fenced)
			w.crash(fenced)
			w.part[fenced.id] = 0
			w.boot(fenced)
			w.drain(survivor)
			if !isGranted(survivor.core) {
				t.Fatal("the ticket is not granted before the merge")
			}
			w.start(fenced)
			w.drain(survivor)
			if !isGranted(survivor.core) {
				t.Errorf("nobody revoked the ticket, but the merge did: %v",
					slices.Contains(survivor.log, "revoked a ticket while merging the CIBs of partitions"))
			}
		})
	}
}

// This test checks that an acknowledged ticket revocation survives a power loss even if the disks are slow. The
// ticket is granted, and node 3 is then isolated. Nodes 1 and 2 revoke the ticket and lose power. Node 1 restarts
// and merges with node 3, which still has the grant. If the revocation was acknowledged, the ticket must not be
// granted after the merge.
func TestTicketRevocationSurvivesSlowDisks(t *testing.T) {
	withControl(t, "slow disks", func(t *testing.T, slow bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		first := w.nodes[0]
		var hanging []*node
		if slow {
			hanging = w.nodes[:2]
		}
		w.setTicket(first, true)
		w.drain()
		w.isolate(w.nodes[2])
		w.drain(hanging...)
		w.setTicket(first, false)
		first.asked[first.next] = "revocation"
		w.drain(hanging...)
		w.crash(first)
		w.crash(w.nodes[1])
		w.split(1)
		w.drain()
		w.start(first)
		w.drain()
		if w.safe["revocation"] && isGranted(first.core) {
			t.Error("the revocation was acknowledged with quorum, and the ticket is granted again with quorum")
		}
	})
}

// This test checks that a merge does not restore a revoked ticket, even if the revocation never reached a disk. A
// two-node cluster with a granted ticket splits, and only node 1 keeps quorum. Node 1 receives two requests to
// revoke the ticket, and loses power before it has stored or acknowledged either request. Node 1 then restarts and
// merges with node 2, which still has the grant. The grant must not be kept, because node 2 had lost quorum.
func TestTicketRevocationSurvivesPowerLoss(t *testing.T) {
	w := newRunningCluster(t, 2)
	first, second := w.nodes[0], w.nodes[1]
	w.tieBreaker = func(part int) bool { return first.core != nil && w.part[1] == part }
	w.setTicket(first, true)
	w.drain()
	w.isolate(second)
	w.drain()
	for range 2 {
		first.asked[first.next+1] = "revocation"
		w.setTicket(first, false)
		w.drain(first)
	}
	if isGranted(first.core) || w.acked["revocation"] {
		t.Fatalf("granted: %t, acknowledged: %t", isGranted(first.core), w.acked["revocation"])
	}
	w.crash(first)
	w.healAndDrain()
	if isGranted(first.core) {
		t.Error("the ticket is granted again")
	}
}

// This test checks what happens to a ticket when its holder merges with a rebooted node. The
// ticket must stay granted, unless a client has revoked it on the rebooted node. The cluster
// has two_node enabled and wait_for_all disabled, and node 1 holds the ticket. Node 2 is cut
// off from node 1, reboots twice, and has quorum after each boot. Node 2 therefore has a later
// minor term than node 1, but does not know of the grant.
func TestTicketSurvivesAMergeWithARebootedNodeUnlessRevoked(t *testing.T) {
	for _, tc := range []struct{ revoked, losesPower bool }{{false, false}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", tc), func(t *testing.T) {
			w := newRunningCluster(t, 2)
			w.tieBreaker = func(int) bool { return true }
			survivor, fresh := w.nodes[0], w.nodes[1]
			reboot := func() {
				w.crash(fresh)
				w.start(fresh)
				w.drain()
			}
			w.setTicket(survivor, true)
			w.drain()
			w.isolate(fresh)
			reboot()
			reboot()
			if tc.revoked {
				w.setTicket(fresh, false)
				w.drain()
			}
			if tc.losesPower {
				reboot()
			}
			w.healAndDrain()
			if isGranted(survivor.core) == tc.revoked {
				t.Errorf("granted: %t", isGranted(survivor.core))
			}
			w.setTicket(survivor, true)
			w.drain()
			reboot()
			if !isGranted(survivor.core) {
				t.Error("a later grant does not survive the next merge")
			}
		})
	}
}
