// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/join"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// What the DC asks of what it knows. Nothing here changes anything.

// graceLeft is how long the DC still waits for controllers to come back whose
// nodes are in the ring. Their resources run on, and nothing of them may start
// elsewhere: a controller (or the messaging daemon under it) that died is back
// in a moment where a supervisor restarts it. Only after that it is a failure of
// the node.
func (d *Controller) graceLeft() time.Duration {
	var left time.Duration
	for _, r := range d.Nodes.All() {
		left = max(left, r.GraceLeft(d.Now.Mono, d.Cfg.Grace))
	}
	return left
}

// crashLoops reports whether a member of the group belongs to a node whose controller keeps dying.
func (d *Controller) crashLoops(m messaging.MemberID) bool {
	n := d.Peers.ByMember(m)
	return n != nil && d.Record(n).Is(nodes.CrashLooping)
}

// electionSettled reports whether the election is decided, or waits only for controllers that keep dying. Such a
// controller has just started, so its vote cannot unseat this DC.
func (d *Controller) electionSettled() bool {
	awaited := func(m messaging.MemberID) bool { return !d.crashLoops(m) }
	return d.Election.Decided() || !slices.ContainsFunc(d.Election.Missing(), awaited)
}

func (d *Controller) joinsSettled() bool {
	return len(d.pendingJoins(join.Welcomed, join.Integrated, join.Finalized)) == 0
}

func (d *Controller) pendingJoins(phases ...join.Phase) []messaging.MemberID {
	var list []messaging.MemberID
	for _, p := range phases {
		for _, m := range d.book.In(p) {
			if n := d.Peers.ByMember(m); !d.waived[m] && (n == nil || !d.doubted(n)) {
				list = append(list, m)
			}
		}
	}
	return list
}

// behind reports whether the document still lacks a write that has been made.
func (d *Controller) behind() bool { return d.Version.Compare(d.need) < 0 }

// nodeOf is the cluster node that carries an action out.
func (d *Controller) nodeOf(a *graph.Action) *peer.Node {
	if a.RouterNode != "" {
		return d.Peers.ByName(a.RouterNode)
	}
	if n := d.Peers.ByUUID(a.OnNodeUUID); n != nil {
		return n
	}
	return d.Peers.ByName(a.OnNode)
}
