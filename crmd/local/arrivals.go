// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
)

// A live migration activates a resource on its target without an operation there. The target therefore pins the resource first,
// and then sends the source's claim itself. It keeps the pin until the source can no longer deliver the resource. The hold then
// ends with the next stop or probe that finds nothing.

const timerPins = "pins"

// An arrival is a migration to this node, or to one of its remote nodes, whose claim has not been delivered yet.
type arrival struct {
	order  *wire.Invoke
	round  int // the value of [view.Cluster.Rounds] at the order
	pin    hold.Hold
	isSent bool
}

// arrivals is the state of the incoming migrations of all machines of this node.
type arrivals struct {
	waiting []arrival
	// lastSeen holds when each pin was last known to be needed.
	lastSeen map[placedResource]time.Duration
	isDue    bool // the pins have to be compared with the table
	// missedIn is the value of [view.Cluster.Rounds] at the last claim that was delivered as a transitional message. Other members
	// may have granted that claim, so the table of that round does not show every migration.
	missedIn int
}

// expectArrival begins a migration to one of this node's machines.
func (l *Node) expectArrival(from messaging.MemberID, m *wire.Invoke) {
	at := slices.IndexFunc(l.machines(), func(o *machine) bool { return o.id == m.Claim.Peer })
	if at < 0 || !l.obeys(from) || m.Claim.Round != l.Roll.Round() {
		l.refuseClaim(m, roll.ErrAbsent)
		return
	}
	target := l.machines()[at]
	if why := cmp.Or(l.guard.WhyUnprotected(), l.devices.WhyNoAccess(m.Claim.Hold.Resource)); why != "" && target == l.machine {
		l.ack(m.Key, "refused: "+why, cib.Version{})
		return
	}
	if err := target.pin(m.Claim.Hold.Resource, m.Action.OnNode); err != nil {
		l.refuseClaim(m, err)
		return
	}
	target.history.ExpectArrival(target.asSeenFromTarget(history.Operation(&m.Action, ""), m.Action.OnNode))
	order := *m
	order.To, order.Source, order.DC = m.Source, 0, from
	pin := hold.Hold{Resource: m.Claim.Hold.Resource, Role: hold.Incoming, Peer: m.Action.OnNode}
	l.arrivals.waiting = append(l.arrivals.waiting, arrival{order: &order, round: l.Rounds, pin: pin})
}

// pin makes the executor expect a resource from the named node, or ends that if the name is empty.
func (l *machine) pin(resource, source string) error {
	permit, err := l.Roll.Pin(l.id, resource, source)
	if err != nil {
		return err
	}
	t := l.NextToken()
	l.answers[t] = func(err error, _ int) {
		if err != nil && !errors.Is(err, errNotConnected) {
			l.Roll.Failed(l.id, permit)
		}
	}
	l.Emit(step.Pin{On: l.on, Token: t, Permit: permit, Resource: resource, Source: source})
	return nil
}

// noteArrivalOrder handles the return of an order that this node has sent on.
func (l *Node) noteArrivalOrder(sender *peer.Node, m *wire.Invoke) {
	if sender.ID == l.Cfg.Self && m.DC != (messaging.MemberID{}) {
		l.arrivals.waiting = slices.DeleteFunc(l.arrivals.waiting, func(a arrival) bool { return a.order.Key == m.Key })
		l.arrivals.isDue = true
	}
}

// OnRoll handles a valid message of the roll call.
func (l *Node) OnRoll(m *roll.Message) {
	if r := l.remotes[m.Machine.RemoteName()]; m.Kind == roll.Report && r != nil && r.shutsDown {
		l.drainRemote(r)
	}
	isMigration := func(h hold.Hold) bool { return h.Role == hold.Outgoing || h.Role == hold.Incoming }
	isRoutine := m.Kind == roll.Stored || (m.Kind == roll.Found || m.Kind == roll.Release) && !slices.ContainsFunc(m.Holds, isMigration)
	l.arrivals.isDue = l.arrivals.isDue || !isRoutine
}

// tendArrivals sends the claims of the migrations whose pins are in place, and brings the pins up to date.
func (l *Node) tendArrivals() {
	var waiting []arrival
	for _, a := range l.arrivals.waiting {
		target, resource := a.order.Claim.Peer, a.pin.Resource
		isSettled := l.Roll.IsSettled(target, resource)
		switch isOver := a.round != l.Rounds || a.order.Claim.Round != l.Roll.Round(); {
		case a.isSent && (l.IsConnected() || !isOver):
		case isOver || l.Roll.Own(target, resource) == nil, isSettled && !slices.Contains(l.Roll.Own(target, resource), a.pin):
			l.refuseClaim(a.order, roll.ErrUnpinned)
			l.arrivals.isDue = true
			continue
		case isSettled:
			a.isSent = true
			l.Send(&wire.Message{Invoke: a.order})
		}
		waiting = append(waiting, a)
	}
	l.arrivals.waiting = waiting
	if l.arrivals.isDue && l.Roll.HasAllReports() {
		l.arrivals.isDue = false
		l.updatePins()
	}
}

// updatePins pins what another machine is migrating here, which matters after a reboot, and unpins what nobody is.
func (l *Node) updatePins() {
	sources := map[placedResource]string{}
	for _, m := range l.Roll.Machines() {
		for _, h := range l.Roll.Holds(m) {
			if h.Role == hold.Outgoing && (l.UsesFencing() || l.Roll.IsPresent(m)) {
				sources[placedResource{strings.ToLower(h.Peer), h.Resource}] = l.NameOf(m)
			}
		}
	}
	lastSeen := map[placedResource]time.Duration{}
	for _, m := range l.machines() {
		for _, h := range l.Roll.Own(m.id, "") {
			if key := (placedResource{strings.ToLower(m.name), h.Resource}); h.Role == hold.Incoming {
				lastSeen[key] = cmp.Or(l.arrivals.lastSeen[key], l.Now.Mono)
				if sources[key] == "" && l.mayUnpin(m, h, lastSeen[key]) {
					_ = m.pin(h.Resource, "") // The next report of the machine leads to another try.
				}
			}
		}
		for _, key := range slices.SortedFunc(maps.Keys(sources), func(a, b placedResource) int { return cmp.Compare(a.resource, b.resource) }) {
			if _, isPinned := lastSeen[key]; !isPinned && strings.EqualFold(key.node, m.name) {
				_ = m.pin(key.resource, sources[key]) // as above
			}
		}
	}
	l.arrivals.lastSeen = lastSeen
}

// mayUnpin reports whether a migration that the table does not list has certainly ended.
func (l *Node) mayUnpin(m *machine, pin hold.Hold, since time.Duration) bool {
	isPending := func(a arrival) bool { return a.order.Claim.Peer == m.id && a.pin.Resource == pin.Resource }
	if slices.ContainsFunc(l.arrivals.waiting, isPending) || !l.Roll.IsSettled(m.id, pin.Resource) || l.arrivals.missedIn == l.Rounds {
		return false
	}
	source := l.MachineNamed(pin.Peer)
	switch {
	case !l.UsesFencing() || source == "":
		return true
	case !l.Roll.IsOpen() || !l.Roll.IsAccountedFor(source):
		return false
	case l.Roll.IsPresent(source) || !l.MentionsUnfencing:
		return true
	}
	// A source that has only been cut off from its disks keeps running, and so does its agent.
	c, timeout := l.Configuration(), time.Duration(0)
	if r := findConfigured(c, pin.Resource); r != nil {
		timeout = history.Millis(c.OpMeta(r, nil, "migrate_to", 0, r.Operation("migrate_to", 0, true))["timeout"])
	}
	if l.Now.Mono < since+timeout {
		l.Emit(step.SetTimer{Name: timerPins, At: l.Now.Mono + time.Second})
	}
	return l.Now.Mono >= since+timeout
}

// cancelMigrationsToAbsentNodes cancels the queued migrations whose target has left. It would have lost its pin if it rebooted.
func (l *Node) cancelMigrationsToAbsentNodes() {
	for _, m := range l.machines() {
		for _, key := range slices.Sorted(maps.Keys(m.unfinishedOps)) {
			op := m.unfinishedOps[key]
			n := l.Peers.ByName(op.Params["CRM_meta_migrate_target"])
			if op.Action == "migrate_to" && n != nil && n.Member == (messaging.MemberID{}) {
				m.cancelOp(op.Resource, op.Action, 0, func(error, int) {})
			}
		}
	}
}

// GroupChanged handles a change of the controllers' group.
func (l *Node) GroupChanged() { l.cancelMigrationsToAbsentNodes() }
