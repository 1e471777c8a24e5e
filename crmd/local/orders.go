// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

const timerSeal = "seal"

// sealRetry is how long the node waits for an executor's new seal before it asks again.
const sealRetry = 2 * time.Second

// A grantedOrder is an activation on a remote node that waits until all members have stored its claim.
type grantedOrder struct {
	order *wire.Invoke
	from  messaging.MemberID
	grant *roll.Grant
}

// OnInvoke handles an action that the DC has ordered for any node. Every member applies its claim to the roll call.
func (l *Node) OnInvoke(sender *peer.Node, m *wire.Invoke, isTransitional bool) {
	from := cmp.Or(m.DC, sender.Member)
	var grant *roll.Grant
	var err error
	switch {
	case m.Claim == nil:
	case isTransitional: // The other members may not receive the claim.
		err, l.arrivals.missedIn = roll.ErrNotOpen, l.Rounds
	case m.Source != 0:
		if m.To == l.Cfg.Self {
			l.expectArrival(from, m)
		}
		return
	default:
		grant, err = l.Roll.Claim(view.Machine(sender), *m.Claim)
	}
	l.noteArrivalOrder(sender, m)
	switch {
	case m.To != l.Cfg.Self:
		if grant != nil {
			l.Roll.Decline(grant)
		}
	case m.Claim == nil:
		l.runOrder(from, m, hold.Permit{})
	case grant == nil:
		l.refuseClaim(m, cmp.Or(err, roll.ErrAbsent))
	default:
		l.granted = append(l.granted, grantedOrder{m, from, grant})
		l.runGranted()
	}
}

// runGranted runs the orders whose grants have become usable.
func (l *Node) runGranted() {
	l.granted = slices.DeleteFunc(l.granted, func(o grantedOrder) bool {
		isUsable, err := l.Roll.IsUsable(o.grant)
		if err != nil {
			l.refuseClaim(o.order, err)
		}
		if err != nil || isUsable && !l.runOrder(o.from, o.order, o.grant.Permit) {
			l.Roll.Decline(o.grant)
		}
		return isUsable || err != nil
	})
}

// runOrder executes an action on this node, or on a remote node whose connection runs here. It reports whether the permit has gone
// to the executor.
func (l *Node) runOrder(from messaging.MemberID, m *wire.Invoke, permit hold.Permit) (isSubmitted bool) {
	a := &m.Action
	isLocal := a.RouterNode == "" || a.RouterNode == a.OnNode
	if why := l.whyRefuse(from, a, isLocal); why != "" {
		l.ack(m.Key, "refused: "+why, cib.Version{}) // The sender then need not wait for the action to time out.
		return false
	}
	if isLocal {
		if a.OfConnection() {
			l.detachBeforeAction(a.Primitive.ID, a.Operation)
		}
		return l.invoke(m, permit)
	}
	switch r := l.ensureAttached(a.OnNode); {
	case r == nil || len(r.waiting) >= maxHeld || !r.ready && m.Claim != nil:
		l.ack(m.Key, a.OnNode+" is not connected to "+l.name, cib.Version{})
	case !r.ready:
		r.waiting = append(r.waiting, m)
	default:
		return r.invoke(m, permit)
	}
	return false
}

// whyRefuse returns why this node must not run an action now, or "".
func (l *Node) whyRefuse(from messaging.MemberID, a *graph.Action, isLocal bool) string {
	switch {
	case !l.obeys(from):
		l.Log(step.Warn, "refused an action because this node does not currently accept the sender as its DC",
			"key", a.OperationKey, "from", from.Node)
		return "this node does not accept the sender as its DC, or is leaving the cluster"
	case l.conflictsWithSelfStop(a):
		return "this node is stopping resources without waiting for the DC"
	case isLocal && isActivating(a.Operation) && a.Primitive != nil:
		return cmp.Or(l.guard.WhyUnprotected(), l.devices.WhyNoAccess(a.Primitive.ID))
	}
	return ""
}

// OnHolds handles an update from this node's executor.
func (l *Node) OnHolds(u hold.Update) { l.noteHolds(l.id, u) }

// watchSeals repeats the requests for a seal that have been lost.
func (l *Node) watchSeals() {
	if l.Now.Mono < l.sealsDueAt {
		return
	}
	awaited := map[roll.Machine]bool{}
	for _, m := range l.machines() {
		// A former holder may have attached a remote node after this one, before it noticed that its connection had ended.
		isDisplaced := m != l.machine && l.Roll.IsOpen() && l.Roll.Holder(m.id) != l.Self()
		if awaited[m.id] = l.Roll.AwaitsSeal(m.id) || isDisplaced; awaited[m.id] && l.awaitedSeals[m.id] {
			l.Roll.Reseal(m.id)
		}
		if awaited[m.id] {
			l.sealsDueAt = l.Now.Mono + sealRetry
			l.Emit(step.SetTimer{Name: timerSeal, At: l.sealsDueAt})
		}
	}
	l.awaitedSeals = awaited
}
