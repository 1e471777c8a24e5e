// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

const (
	// holdBackFor is how long an order waits for the roll call before it gives up its place in the transition. The message that
	// it needs is normally on its way.
	holdBackFor = 500 * time.Millisecond
	// showBlockAfter is how long a claim stays refused before the status shows it.
	showBlockAfter = 10 * time.Second
)

// The type claims attaches a claim to each activation, and holds the order back until the roll call would grant it.
type claims struct {
	*view.Cluster

	states      *nodeStates
	transitions *transitions
	unpacked    *unpacked

	refused map[claimKey]*refusal

	hasNews bool // the table or the configuration has changed since the last call of proceed
	// hasUnplannedNews is set if the table has changed since the latest scheduler run began.
	hasUnplannedNews bool
}

type claimKey struct {
	machine roll.Machine
	hold    hold.Hold
}

// A refusal is an order that the roll call has no room for.
type refusal struct {
	order *wire.Invoke
	why   error
	// heldUntil is when the order leaves its transition. It is 0 once that has happened.
	heldUntil time.Duration
	// isPlanned is set if the latest plan has asked for the claim.
	isPlanned bool
}

// claimFor returns the claim that an action needs, or nil. Its limit comes from the configuration and not from the graph, so
// that a fault in the scheduler cannot raise it.
func (c *claims) claimFor(a *graph.Action) *roll.Claim {
	claim := &roll.Claim{Machine: c.MachineNamed(a.OnNode), Limit: 1}
	if a.Primitive == nil || a.Primitive.Class == "stonith" || a.OfConnection() {
		return nil
	}
	claim.Hold.Resource = a.Primitive.ID
	switch a.Operation {
	case "start":
	case "promote":
		claim.Hold.Role = hold.Promoted
	case "migrate_to":
		claim.Hold.Role, claim.Hold.Peer = hold.Outgoing, a.Attr("CRM_meta_migrate_target")
		claim.Peer = c.MachineNamed(claim.Hold.Peer)
	case "migrate_from":
		claim.Peer = c.MachineNamed(a.Attr("CRM_meta_migrate_source"))
	default:
		return nil
	}
	claim.IgnoresAbsent = !c.UsesFencing()
	if r := c.Configuration().FindResource(status.StripInstance(a.Primitive.ID), status.MatchBasename); r != nil {
		claim.IgnoresAbsent = claim.IgnoresAbsent || !r.Any(status.NeedsFencing|status.NeedsUnfencing)
		switch clone := r.Top(false); {
		case a.Operation == "promote" && clone.Is(status.Promotable):
			claim.Limit = clone.PromotedMax
		case a.Operation == "promote" || r.Is(status.Unique):
		case a.Operation == "start" && clone.Variant == status.Clone:
			claim.Limit = clone.CloneMax
		default:
			// A migration adds no instance. With a limit, the pins of two simultaneous migrations would refuse each other.
			claim.Limit = roll.Unlimited
		}
	}
	if claim.IgnoresAbsent && (claim.Machine.RemoteName() != "" || claim.Peer.RemoteName() != "") {
		return nil // The table has remote nodes only in an open round.
	}
	return claim
}

// submit sends an order, or holds it back.
func (c *claims) submit(order *wire.Invoke) {
	if order.Claim = c.claimFor(&order.Action); order.Claim == nil {
		c.Send(&wire.Message{Invoke: order})
		return
	}
	key := claimKey{order.Claim.Machine, order.Claim.Hold}
	delete(c.refused, key)
	c.states.declareStoppedGuests() // A guest must be declared down before its container is claimed.
	if why := c.check(order); why != nil {
		c.refused[key] = &refusal{order: order, why: why, heldUntil: c.Now.Mono + holdBackFor, isPlanned: true}
		c.Emit(step.SetTimer{Name: timerClaims, At: c.Now.Mono + holdBackFor})
		return
	}
	c.send(order)
}

func (c *claims) send(order *wire.Invoke) {
	if claim := order.Claim; claim.Hold.Role == hold.Outgoing {
		controller := cmp.Or(c.Roll.Holder(claim.Peer), claim.Peer)
		order.Source, order.To = order.To, c.Peers.ByUUID(string(controller)).ID
	}
	c.Send(&wire.Message{Invoke: order})
}

// An unaccountedError refuses a claim because the cluster does not know what some machines hold.
type unaccountedError struct{ names []string }

func (e unaccountedError) Error() string {
	return fmt.Sprintf("%s may still be running it: start the cluster stack there, or make sure that the node is off and run "+
		"stonith_admin --confirm %s", strings.Join(e.names, " and "), e.names[0])
}

// check returns nil if an order's claim would be granted in the current round.
func (c *claims) check(order *wire.Invoke) error {
	claim := order.Claim
	claim.Round = c.Roll.Round()
	err := c.Roll.Check(*claim)
	if claim.IgnoresAbsent || err != nil && !errors.Is(err, roll.ErrNotOpen) {
		return err
	}
	var unaccounted []string
	for _, m := range c.ClusterNodes() {
		if err != nil && !c.Roll.IsAccountedFor(m) {
			unaccounted = append(unaccounted, c.NameOf(m))
		}
	}
	for _, name := range c.states.remotesInUse() {
		if !c.Roll.IsAccountedFor(roll.Remote(name)) && !c.precedesConnection(&order.Action) {
			unaccounted = append(unaccounted, name)
		}
	}
	if len(unaccounted) > 0 {
		return unaccountedError{unaccounted}
	}
	return err
}

// precedesConnection reports whether the connection to a remote node has to wait for an action. The resource then cannot be
// running on that node. Both the constraints and the graph must say so.
func (c *claims) precedesConnection(a *graph.Action) bool {
	r := c.transitions.run
	if r == nil {
		return false
	}
	var todo []int
	for id, other := range r.actions { // any order
		if other.OfConnection() && other.Operation == "start" {
			todo = append(todo, id)
		}
	}
	for seen := map[int]bool{}; len(todo) > 0; todo = todo[1:] {
		if other := r.actions[todo[0]]; other != nil && other.OperationKey == a.OperationKey && other.OnNode == a.OnNode {
			return c.isPrerequisite(a.Primitive.ID)
		}
		for _, in := range r.prerequisites[todo[0]] {
			if !seen[in.ActionID] {
				seen[in.ActionID], todo = true, append(todo, in.ActionID)
			}
		}
	}
	return false
}

// isPrerequisite reports whether the configuration relates a resource to the connection of a remote or guest node.
func (c *claims) isPrerequisite(resource string) bool {
	guests, name := c.states.guests(), status.StripInstance(resource)
	return slices.Contains(slices.Collect(maps.Values(guests)), resource) ||
		len(replan.Related(c.Root, []string{name}, append(c.DefinedRemotes(), slices.Collect(maps.Values(guests))...))) > 0
}

// notePlan forgets the refusals that two plans in a row have not asked for.
func (c *claims) notePlan() {
	maps.DeleteFunc(c.refused, func(_ claimKey, r *refusal) bool { return r.heldUntil == 0 && !r.isPlanned })
	for _, r := range c.refused {
		r.isPlanned = false
	}
}

// proceed sends the orders for which the roll call has room now, and takes the others out of their transition in the end.
func (c *claims) proceed() {
	t, hasNews := c.transitions, c.hasNews
	if c.hasNews = false; hasNews && c.Root != nil {
		c.hasUnplannedNews = true
		c.states.declareStoppedGuests()
	}
	byOrder := func(a, b claimKey) int {
		return cmp.Or(hold.Compare(a.hold, b.hold), cmp.Compare(a.machine, b.machine))
	}
	for _, key := range slices.SortedFunc(maps.Keys(c.refused), byOrder) {
		r := c.refused[key]
		if hasNews {
			r.why = c.check(r.order)
		}
		actionKey, _ := graph.ParseKey(r.order.Key)
		run, id := t.findAction(actionKey)
		isInFlight := r.heldUntil > 0 && run != nil && run.flights[id] != nil
		switch isCurrent := isInFlight && run.aborted == "" && run.id == actionKey.TransitionID; {
		case r.why == nil && isCurrent:
			delete(c.refused, key)
			c.send(r.order)
			continue
		case isCurrent && c.Now.Mono < r.heldUntil:
			c.Emit(step.SetTimer{Name: timerClaims, At: c.Now.Mono + holdBackFor/5})
			continue
		case isInFlight:
			t.Log(step.Info, "postponing an action", "key", r.order.Action.OperationKey, "node", r.order.Action.OnNode, "why", c.explain(r))
			t.skipAction(run.actions[id])
			c.hasUnplannedNews = true
		}
		if r.heldUntil = 0; r.why == nil {
			delete(c.refused, key)
			t.schedule(key.hold.Resource + " may be activated now")
		}
	}
	if t.isIdle() && c.hasUnplannedNews && !t.writer.isWriting() {
		if c.hasUnplannedNews = false; len(c.unseenHolds(c.Root)) > 0 || c.states.syncAbsentRemotes() {
			t.schedule("the status section lacks what a node may be running")
		}
		if c.hasUnplannedNews = false; t.isIdle() && t.terminated == 0 {
			clear(c.refused)
		}
	}
}

func (c *claims) explain(r *refusal) string {
	held, isHeld := errors.AsType[*roll.HeldError](r.why)
	switch {
	case r.why == nil:
		return "the transition was aborted"
	case !isHeld:
		return r.why.Error()
	}
	name := c.NameOf(held.By[0])
	if !c.Roll.IsPresent(held.By[0]) {
		return unaccountedError{[]string{name}}.Error()
	}
	return fmt.Sprintf("%s may still be running it: stop it there by hand, and run crm_resource --refresh --resource %s --node %[1]s",
		name, status.StripInstance(r.order.Claim.Hold.Resource))
}

// Block returns why the roll call keeps a planned action from running, or "".
func (d *Controller) Block() (text string, delay time.Duration) {
	for key, r := range d.claims.refused { // any order: the least text is shown
		if r.heldUntil == 0 || d.transitions.terminated > 0 {
			line := fmt.Sprintf("the %s of %s waits, because %s", r.order.Action.Operation, key.hold.Resource, d.claims.explain(r))
			text = min(cmp.Or(text, line), line)
		}
	}
	return text, showBlockAfter
}
