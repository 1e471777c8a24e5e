// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"cmp"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/transition/graph"
)

// identify records what a controller reports about itself in a vote or a join request.
func (c *Core) identify(n *peer.Node, in nodes.Introduction) {
	r := c.view.Record(n)
	wasUnconfirmed := r.Is(nodes.Unconfirmed)
	r.Identify(in, c.view.Now.Mono)
	if r.Away() {
		c.view.Fences.ResetFailures(n.Name)
	}
	if wasUnconfirmed {
		c.notifyIfBack(r) // A new boot ID proves a reboot, even if the node never left the ring.
	}
	c.reviewReports()
	c.checkCrashLoop(n)
}

// setController records that a node's controller is in the group.
func (c *Core) setController(n *peer.Node) {
	r := c.view.Record(n)
	wasUnconfirmed := r.Is(nodes.Unconfirmed)
	r.SetController(n.Member, c.view.Now.Mono)
	if wasUnconfirmed {
		c.notifyIfBack(r)
	}
}

// notifyIfBack notifies the DC if a fencing target has returned to the cluster, so that the DC stops waiting for proof
// that the target is down. The argument r is the target's record. Call notifyIfBack only if r was in the state
// [nodes.Unconfirmed] before the current event. In that state, a device has reported success, but the target is not yet
// known to be down.
func (c *Core) notifyIfBack(r *nodes.Record) {
	if c.dc != nil && !r.Is(nodes.Unconfirmed) {
		e := r.Report().Event
		e.Back = true
		c.dc.OnFenced(e)
	}
}

// checkCrashLoop reevaluates whether a node's controller is in a crash loop, and whether the
// node's resources are being moved away for that reason.
func (c *Core) checkCrashLoop(n *peer.Node) {
	c.updateCrashLoop(n)
	c.checkCrashLoops()
}

// checkCrashLoops ends a node's crash loop or evacuation once the node's controller has stayed up for long enough. Each
// node has its own deadline, but all nodes share one timer, which checkCrashLoops sets to the earliest remaining
// deadline. A node whose controller keeps restarting therefore does not delay another node's return to service.
func (c *Core) checkCrashLoops() {
	var first nodes.Mark
	for _, n := range c.view.Peers.All() {
		if r := c.view.Record(n); !n.Online() || !r.Is(nodes.CrashLooping) && !r.Evacuating() {
			continue
		}
		if next := c.updateCrashLoop(n); next.Set && (!first.Set || next.At < first.At) {
			first = next
		}
	}
	if first.Set {
		c.view.Emit(step.SetTimer{Name: timerCrashLoop, At: first.At})
	}
}

func (c *Core) updateCrashLoop(n *peer.Node) (next nodes.Mark) {
	v := c.view
	r := v.Record(n)
	before, wasEvacuating := r.State(), r.Evacuating()
	next = r.CheckCrashLoop(v.Now.Mono, v.Cfg.Grace, v.Options.Bool("stonith-enabled"))
	if r.Evacuating() && !wasEvacuating {
		v.Log(step.Error, "moving all resources away from a node because its controller keeps dying", "node", n.Name)
	}
	if (r.State() != before || r.Evacuating() != wasEvacuating) && c.dc != nil {
		c.dc.CrashLoopChanged(n)
	}
	return next
}

// noteRemoteContact records that the cluster has contacted a remote node, so that the node no longer counts as down.
// The cluster contacts the node when the DC sends an action to it or starts its connection resource.
func (c *Core) noteRemoteContact(a *graph.Action) {
	v := c.view
	switch {
	case a.OfConnection() && (a.Operation == "start" || a.Operation == "migrate_from"):
		v.Nodes.Get(a.Primitive.ID).Apply(nodes.Contacted, v.Now.Mono)
	case a.RouterNode != "" && a.RouterNode != a.OnNode:
		v.Nodes.Get(a.OnNode).Apply(nodes.Contacted, v.Now.Mono)
	}
}

// noteMissedJoins catches up on joins that happened while this controller was in another partition. It marks the
// affected members as joined. Otherwise this controller might later become the DC, treat these members as absent, and
// delete their transient attributes. The method acts only while the DC is idle, because the members have then completed
// their joins.
func (c *Core) noteMissedJoins() {
	if !c.dcState.Idle {
		return
	}
	v := c.view
	own := v.Nodes.Get(v.UUID())
	for _, n := range v.Peers.All() {
		// Skip a member whose controller has started very recently. The DC might not have seen that controller yet
		// when the DC announced that it was idle.
		if r := v.Record(n); r.Away() && r.Working() && r.StartedBeforeJoinOf(own) {
			r.Joined(v.Now.Mono)
		}
	}
}

// noteActivation records on which nodes a resource might become active as a result of an action.
func (c *Core) noteActivation(inv *wire.Invoke) {
	v, a := c.view, &inv.Action
	isProbe := a.Operation == "monitor" && cmp.Or(a.Attr("CRM_meta_interval"), "0") == "0"
	for _, n := range v.Peers.All() {
		switch r := v.Record(n); {
		case n.ID == inv.To && isProbe:
			r.BeginProbe()
		case n.ID == inv.To:
			r.MayGetResources(v.Now.Mono)
		}
		if !isProbe && strings.EqualFold(n.Name, a.Attr("CRM_meta_migrate_target")) {
			v.Record(n).MayGetMigration(v.Now.Mono)
		}
	}
}

// noteMissedOrders records that another DC might have started resources on any node without this controller's
// knowledge.
func (c *Core) noteMissedOrders() {
	v := c.view
	for _, n := range v.Peers.All() {
		v.Record(n).MayHaveMissedOrders(v.Now.Mono)
	}
}

// reconcile updates the node lifecycle records from the CIB's status section. The argument replaced is true if the
// whole CIB has just been replaced.
func (c *Core) reconcile(replaced bool) {
	v := c.view
	for _, r := range v.Nodes.All() {
		if r.ExpectedDown() && v.NodeState(r.ID) == nil {
			r.Reconcile(nodes.Entry{}, replaced, v.Now.Mono)
		}
	}
	for state := range document.Children(document.Section(v.Root, "status"), "node_state") {
		id, inRing, expected := document.ID(state), document.Get(state, "in_ccm"), document.Get(state, "expected")
		e := nodes.Entry{Up: expected == "member", Down: expected == "down"}
		if document.Get(state, "remote_node") == "true" {
			e = nodes.Entry{Remote: true, Up: inRing == "true"}
			e.Down = !e.Up && document.Get(state, "absent") == "true"
		}
		e.Active = e.Down && c.mayRun(id)
		r := v.Nodes.Get(id)
		r.Reconcile(e, replaced, v.Now.Mono)
		c.reconcileAccess(r, state, e.Down, replaced)
	}
}

// reconcileAccess compares a node's record with what the CIB says about the node's access to storage or the network.
func (c *Core) reconcileAccess(r *nodes.Record, state *etree.Element, isDown, replaced bool) {
	v := c.view
	unfenced := v.Seen.Attr(r.ID, nodes.UnfencedAttr)
	// The cut_off attribute says that the node was fenced from storage. It might be stale, because a DC of
	// release 70c3bf3 did not clear it. Trust the attribute only in these cases:
	//   - The node is down and has no resource history, so it has not rejoined.
	//   - The CIB says that the node's last unfencing has been revoked.
	if document.Get(state, nodes.CutOffAttr) == "true" && (isDown && !v.HasHistory(r.ID) || unfenced == "0") {
		r.AwaitsUnfencing = true
	}
	switch {
	case unfenced == "" || unfenced == "0":
	case r.AwaitsUnfencing && unfenced == r.Unfencing:
		if replaced { // The new CIB comes from a partition that does not know that the node was fenced.
			c.node.RestoreCutOff(r.ID, document.Get(state, "uname"))
		}
	case !r.AwaitsUnfencing, r.Is(nodes.Member) && !r.Away():
		// The node has been unfenced, although this controller might not have seen the result of the unfencing.
		r.AwaitsUnfencing, r.Unfencing = false, unfenced
	}
}
