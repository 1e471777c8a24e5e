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
)

// isolationLeft is how long the DC still waits for nodes that may be cut off, and
// stop their resources by themselves. A DC without quorum does not wait: it is
// the one that has to stop. Where there is fencing, that is what is waited for.
func (d *Controller) isolationLeft() time.Duration {
	if d.Options.Bool("stonith-enabled") || (!d.Quorum.Quorate && d.Options.Text("no-quorum-policy") != "ignore") {
		return 0
	}
	var left time.Duration
	for _, r := range d.Nodes.All() {
		if !r.Isolated.Set || d.Now.Mono-r.Isolated.At >= d.Cfg.IsolationLimit {
			continue
		}
		left = max(left, r.Isolated.At+d.isolation(d.Peers.ByUUID(r.ID), d.NodeState(r.ID))-d.Now.Mono)
	}
	return left
}

// isolation is how long a node that is cut off gets to stop what it ran, one
// resource after the other. How long that takes nobody has measured yet, but its
// agents' last operations there are on record.
func (d *Controller) isolation(n *peer.Node, state *etree.Element) time.Duration {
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
		wait = max(ran*5/4+isolationSlack, d.Cfg.Isolation)
	}
	return min(wait, d.Cfg.IsolationLimit)
}

const (
	// oldIsolation is the least for a node of the first release, which elects a DC of
	// its own and computes before it stops anything.
	oldIsolation = 500 * time.Millisecond
	// isolationSlack is for the two sides to notice the cut at different moments.
	isolationSlack = 40 * time.Millisecond
)
