// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A group is a process group of the ring.
type group int

const (
	cibGroup group = iota
	controllerGroup
	groups // the number of groups
)

// A member is a process that has joined a group.
type member struct {
	client  *process
	bus     *bus
	group   group
	id      messaging.MemberID
	known   []*member // the membership that was last reported to the client
	ended   bool
	changed func(*messaging.ConfigChange)
	deliver func(from messaging.MemberID, body []byte)
}

// join adds a member to its process group. If the messaging daemon dies later, the member's client process runs the
// callback "lost".
func (b *bus) join(m *member, lost func()) {
	b.w.network.clients++
	m.bus, m.id = b, messaging.MemberID{Node: b.m.id, Client: b.w.network.clients}
	b.onExit(func() { m.client.post(groupStream, lost) })
	m.client.onExit(func() {
		m.leave(messaging.ReasonProcDown)
		// Clear the callbacks, so that the dead client can be garbage-collected.
		lost, m.changed, m.deliver = nil, nil, nil
	})
	b.deliverInOrder(func() {
		b.groups[m.group] = m
		b.ring.announce(m.group, nil, nil)
	})
}

func (m *member) leave(reason messaging.Reason) {
	if m.ended || !m.client.m.on {
		return
	}
	m.ended = true
	m.bus.deliverInOrder(func() {
		m.bus.groups[m.group] = nil
		m.bus.ring.announce(m.group, nil, &messaging.MemberChange{Member: m.id, Reason: reason})
		if m.group == controllerGroup && reason == messaging.ReasonLeave {
			m.bus.w.onCleanLeave(m.bus)
		}
	})
}

func (m *member) multicast(body []byte) {
	if m.ended {
		return
	}
	m.bus.deliverInOrder(func() {
		for _, b := range m.bus.ring.members {
			if to := b.groups[m.group]; to != nil {
				to.client.post(groupStream, func() { to.deliver(m.id, body) })
			}
		}
	})
}

// membersOf returns the members of a group in the ring.
func (r *ring) membersOf(g group) []*member {
	var list []*member
	for _, b := range r.members {
		if m := b.groups[g]; m != nil {
			list = append(list, m)
		}
	}
	return list
}

// announce tells each member of a process group how the group has changed. If a new ring has formed, the argument
// "previous" maps each daemon to the ring that it was in before. Two members that come from different rings have
// missed each other's messages. Each of the two is therefore told that the other member has left the group and
// rejoined.
func (r *ring) announce(g group, previous map[*bus]*ring, left *messaging.MemberChange) {
	members := r.membersOf(g)
	if g == controllerGroup && len(members) > 0 {
		for _, m := range members {
			delete(r.unused, m.bus.m.id)
		}
	}
	for _, to := range members {
		change := &messaging.ConfigChange{Ring: r.id}
		stayed := func(m *member) bool {
			return slices.Contains(members, m) && slices.Contains(to.known, m) && previous[m.bus] == previous[to.bus]
		}
		for _, m := range to.known {
			switch {
			case stayed(m):
			case left != nil:
				change.Left = append(change.Left, *left)
			default:
				change.Left = append(change.Left, messaging.MemberChange{Member: m.id, Reason: messaging.ReasonNodeDown})
			}
		}
		reason := messaging.ReasonJoin
		if previous != nil {
			reason = messaging.ReasonNodeUp
		}
		for _, m := range members {
			change.Members = append(change.Members, m.id)
			if !stayed(m) {
				change.Joined = append(change.Joined, messaging.MemberChange{Member: m.id, Reason: reason})
			}
		}
		to.known = members
		if len(change.Joined)+len(change.Left) > 0 {
			to.client.post(groupStream, func() { to.changed(change) })
		}
	}
}
