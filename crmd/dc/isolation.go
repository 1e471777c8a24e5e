// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
)

// isolationLeft is how long the DC still waits for nodes that may be cut off, and
// stop their resources by themselves. A DC without quorum does not wait: it is
// the one that has to stop. Where there is fencing, that is what is waited for.
func isolationLeft(v *view.Cluster) time.Duration {
	if v.Options.Bool("stonith-enabled") || (!v.Quorum.Quorate && v.Options.Text("no-quorum-policy") != "ignore") {
		return 0
	}
	var left time.Duration
	for _, r := range v.Nodes.All() {
		if !r.Isolated.Set || v.Now.Mono-r.Isolated.At >= v.Cfg.IsolationLimit {
			continue
		}
		left = max(left, r.Isolated.At+stopTime(v, v.Peers.ByUUID(r.ID), v.NodeState(r.ID))-v.Now.Mono)
	}
	return left
}

// stopTime is how long a node that is cut off gets to stop what it ran, one
// resource after the other. How long that takes nobody has measured yet, but its
// agents' last operations there are on record.
func stopTime(v *view.Cluster, n *peer.Node, state *etree.Element) time.Duration {
	var ran time.Duration
	for r := range document.All(state, "lrm_resource") {
		o := history.Last(r)
		if !history.Runs(o) {
			continue
		}
		if ms, err := strconv.ParseUint(document.Get(o, "exec-time"), 10, 31); err == nil {
			ran += time.Duration(ms) * time.Millisecond
		}
	}
	wait := max(2*ran, oldIsolation)
	if n != nil && n.Sheds {
		wait = max(ran*5/4+isolationSlack, v.Cfg.Isolation)
	}
	return min(wait, v.Cfg.IsolationLimit)
}

const (
	// oldIsolation is the least for a node of the first release, which elects a DC of
	// its own and computes before it stops anything.
	oldIsolation = 500 * time.Millisecond
	// isolationSlack is for the two sides to notice the cut at different moments.
	isolationSlack = 40 * time.Millisecond
)

// graceLeft is how long the DC still waits for controllers to come back whose
// nodes are in the ring. Their resources run on, and nothing of them may start
// elsewhere: a controller (or the messaging daemon under it) that died is back
// in a moment where a supervisor restarts it. Only after that it is a failure of
// the node.
func graceLeft(v *view.Cluster) time.Duration {
	var left time.Duration
	for _, r := range v.Nodes.All() {
		left = max(left, r.GraceLeft(v.Now.Mono, v.Cfg.Grace))
	}
	return left
}
