// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
)

// These constants limit how long the checks tolerate an inconsistency during faults.
const (
	// maxUnrecordedTime is how long a resource is allowed to run while the CIB shows it as stopped. The limit
	// allows for a probe that hangs for its whole timeout before the CIB is corrected.
	maxUnrecordedTime = 25 * time.Second
	checkInterval     = 250 * time.Millisecond
)

// checkPeriodically checks at regular intervals that the CIB shows the resources that are really running on the
// members.
func (c *cluster) checkPeriodically() {
	for _, n := range c.nodes {
		n.hasLongLackedQuorum()
		joined := n.up && n.crm && n.inGroup && n.core.node.Joined() && n.core.View().Quorate
		for _, r := range all {
			key := r + " on " + n.name
			if c.hasLasted(key, joined && n.lrm.active[r] && !n.cibShowsRunning(r), maxUnrecordedTime) {
				c.check.violation = key + " has been active for a long time, but the CIB shows it as stopped"
			}
		}
	}
	c.checkOneDCPerRing()
	c.after(checkInterval, c.checkPeriodically)
}

func (n *simNode) cibShowsRunning(rsc string) bool {
	state := n.core.view.NodeState(n.core.view.UUID())
	for r := range document.All(state, "lrm_resource") {
		if document.ID(r) == rsc {
			return history.Runs(history.Last(r))
		}
	}
	return false
}

// scanLog scans a log message for reasons to fence a node, and records the
// affected nodes.
func (c *cluster) scanLog(l step.Log) {
	c.checkNoRefusal(l)
	if l.Msg != "policy engine warning" {
		return
	}
	for _, a := range l.Attrs {
		text, _ := a.(string)
		node, why, is := strings.Cut(strings.TrimPrefix(text, "Cluster node "), " will be fenced: ")
		if is && why != "" && why != "no reason given" {
			c.causeLoggedAt[node] = c.now
		}
	}
}

// checkFencingJustified fails the test if a node is fenced without a cause, or if the cause was
// never logged.
func (c *cluster) checkFencingJustified(node string) {
	recent := func(m map[string]time.Duration) bool {
		at, known := m[node]
		return known && c.now-at <= causeLifetime
	}
	switch {
	case !c.checksFencingCauses:
	case !recent(c.fenceCauseAt):
		c.check.violation = node + " was fenced without a cause"
	case !recent(c.causeLoggedAt):
		c.check.violation = node + " was fenced, and no log says why; named were " + strings.Join(slices.Sorted(maps.Keys(c.causeLoggedAt)), " ")
	}
}

// checkMemberStates checks that, according to the CIB, each node has an entry in the nodes section, has joined the
// cluster, and has no shutdown request.
func (c *cluster) checkMemberStates() {
	d := c.dc()
	nodes := document.Section(d.root, "nodes")
	for _, n := range c.nodes {
		uuid := n.core.view.UUID()
		if e := document.ChildWith(nodes, "node", "id", uuid); e == nil || document.Get(e, "uname") != n.name {
			c.fatalf("%s is not in the list of nodes", n.name)
		}
		state := n.core.view.NodeState(uuid)
		for _, a := range [][2]string{{"in_ccm", "true"}, {"crmd", "online"}, {"join", "member"}, {"expected", "member"}} {
			if is := document.Get(state, a[0]); is != a[1] {
				c.fatalf("%s is a member, and the CIB has %s=%q of it", n.name, a[0], is)
			}
		}
		if asked := d.core.view.Seen.Attr(uuid, "shutdown"); asked != "" {
			c.fatalf("%s is a member, and is still asked to shut down", n.name)
		}
	}
}
