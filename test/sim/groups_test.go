// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// groups simulates a node's application in runs that use process groups. It combines the
// real state machine from messaging/cpg with clients that join, leave and send.
type groups struct {
	n       *node
	core    *tape.Groups
	votes   *voteState
	next    uint64                          // the most recent client ID
	clients map[uint64][]messaging.MemberID // the latest member list that each client received
	left    map[uint64]bool                 // clients that have asked to leave
	table   map[messaging.MemberID]messaging.Reason
}

var groupNames = []string{"cib", "crmd", "web"}

func newGroups(n *node) *groups {
	g := &groups{
		n: n, core: n.tape.Groups(cpg.New(n.id)), next: uint64(n.incarnation) << 32,
		clients: map[uint64][]messaging.MemberID{}, left: map[uint64]bool{}, table: map[messaging.MemberID]messaging.Reason{},
	}
	g.votes = newVoteState(n, g)
	return g
}

// runRandomClientStep makes a client join a group, leave a group or send a message,
// provided that the daemon would accept that request now.
func (g *groups) runRandomClientStep(size int) {
	n := g.n
	if g.core.Syncing() || !n.core.Room(size+100) {
		return
	}
	r := n.c.w.Rand()
	if n.c.options.admin != "" && r.IntN(15) == 0 {
		g.votes.requestVoteChange()
	}
	clients := slices.DeleteFunc(slices.Sorted(maps.Keys(g.clients)), func(id uint64) bool { return g.left[id] })
	what := r.IntN(10)
	var client uint64
	var body []byte
	var err error
	switch {
	case len(clients) == 0 || what == 0 && len(clients) < 6:
		g.next++
		g.clients[g.next] = nil
		client = g.next
		body, err = g.core.Join(client, uint32(g.next), groupNames[r.IntN(len(groupNames))])
	case what == 1:
		client = clients[r.IntN(len(clients))]
		g.left[client] = true
		body = g.core.Leave(client, messaging.ReasonLeave)
	default:
		client = clients[r.IntN(len(clients))]
		body, err = g.core.Multicast(client, filler(msgID{n.id, n.incarnation, n.count}, size), false)
	}
	if err != nil {
		n.c.check.expect("groups", false, "%v", err)
		return
	}
	n.step(n.newMessage(&totem.Submit{Flow: client, Body: body}))
}

func (g *groups) transitional(a *totem.ConfChange) {
	g.core.Transitional(a.Members)
	g.votes.onTransitionalConfig(a)
}

func (g *groups) regular(a *totem.ConfChange) []totem.Event {
	round := g.core.Regular(a.Ring, a.Members)
	out := g.act(round[:len(round)-1]) // omit the last action, which sends the sync message
	return append(out, g.act(g.votes.onRegularConfig(a))...)
}

func (g *groups) deliver(a *totem.Deliver) []totem.Event {
	return g.act(g.core.Deliver(a.From, a.Body[bodyHead:]))
}

func (g *groups) act(as []cpg.Action) (out []totem.Event) {
	k, n := g.n.c.check, g.n
	for _, a := range as {
		switch a := a.(type) {
		case *cpg.Submit:
			out = append(out, n.newMessage(&totem.Submit{Sync: a.Sync, Body: n.maybeCorrupt(a)}))
		case *cpg.Deliver:
			g.checkEvent(a)
		case *cpg.Synced:
			k.expect("synchronization completes", a.Ring == n.ring, "node %d: %v on %v", n.id, a.Ring, n.ring)
			g.votes.onSynced(a)
		case *cpg.Service:
			g.votes.onOperation(a)
		case *cpg.SyncDone:
			k.checkGroupsAgree(n.id, n.incarnation, n.ring, g.digest())
			out = append(out, &totem.SyncDone{})
		case *cpg.Refused:
			out = append(out, g.refuse(a))
		case *cpg.Protest:
			k.expect("groups agree", false, "node %d incarnation %d ring %v: against %d: %s", n.id, n.incarnation, n.ring, a.From, a.What)
		}
	}
	return out
}

// corruptionEnd returns the time until which sync messages may be corrupted. It
// returns 0 if this run never corrupts them.
func (s *scenario) corruptionEnd() time.Duration {
	if s.seed%3 == 1 {
		return s.chaos
	}
	return 0
}

// maybeCorrupt returns the message body to submit. In some runs, it occasionally
// corrupts a sync message during the fault phase.
func (n *node) maybeCorrupt(a *cpg.Submit) []byte {
	if a.Sync && n.c.w.Now() < n.c.corruptUntil && mayCorrupt(n.ring, n.id) {
		return a.Body[:len(a.Body)-1]
	}
	return a.Body
}

// mayCorrupt reports whether the simulation may corrupt a node's sync message for
// a ring.
func mayCorrupt(ring messaging.RingID, id messaging.NodeID) bool {
	return (ring.Seq/4+uint64(id))%5 == 0
}

// refuse handles an invalid sync message as the daemon does, by excluding the sender from the ring.
func (g *groups) refuse(a *cpg.Refused) totem.Event {
	k, n := g.n.c.check, g.n
	k.expect("only corrupt sync messages are refused", n.c.corruptUntil > 0 && mayCorrupt(n.ring, a.Node),
		"node %d ring %v: node %d: %s", n.id, n.ring, a.Node, a.Why)
	if a.Node != n.id {
		return &totem.Exclude{Nodes: []messaging.NodeID{a.Node}}
	}
	g.votes.device.denied = true
	ring := n.ring
	n.host.After(n.c.cfg.Token, func() {
		if n.ring == ring {
			n.step(&totem.ForceGather{})
		}
	})
	return &totem.Exclude{Nodes: n.membs}
}

// digest returns a hash of all groups and their members.
func (g *groups) digest() uint64 {
	h := fnv.New64a()
	all := g.core.Groups()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(h, "%s %v\n", name, all[name])
	}
	return h.Sum64()
}

// checkEvent checks an event delivered to a client.
func (g *groups) checkEvent(d *cpg.Deliver) {
	k, n := g.n.c.check, g.n
	have := g.clients[d.Client]
	if n.c.trace != nil {
		n.tracef("  client %d gets %T %+v", d.Client&0xffff, d.Event, d.Event)
	}
	switch ev := d.Event.(type) {
	case *messaging.Message:
		_, ok := slices.BinarySearchFunc(have, ev.From, compareMembers)
		k.expect("sender is in the group", ok, "node %d client %d: message of %v, members %v", n.id, d.Client, ev.From, have)
		k.spans.add(n, d.Client, string(ev.Body[:min(len(ev.Body), 16)]))
	case *messaging.ConfigChange:
		if have != nil {
			want := slices.Clone(have)
			for _, l := range ev.Left {
				at, ok := slices.BinarySearchFunc(want, l.Member, compareMembers)
				k.expect("group changes once", ok, "node %d client %d: %v left twice, or never joined", n.id, d.Client, l.Member)
				if ok {
					want = slices.Delete(want, at, at+1)
				}
			}
			for _, j := range ev.Joined {
				at, ok := slices.BinarySearchFunc(want, j.Member, compareMembers)
				k.expect("group changes once", !ok, "node %d client %d: %v joined twice", n.id, d.Client, j.Member)
				if !ok {
					want = slices.Insert(want, at, j.Member)
				}
			}
			k.expect("group changes once", slices.Equal(want, ev.Members),
				"node %d client %d: members %v do not follow from %v", n.id, d.Client, ev.Members, have)
		}
		g.clients[d.Client] = ev.Members
		k.spans.view(k, n, d.Client, ev)
	}
}

func compareMembers(a, b messaging.MemberID) int {
	if a.Node != b.Node {
		return int(a.Node) - int(b.Node)
	}
	return int(int64(a.Client) - int64(b.Client))
}

// groupSyncChecker checks virtual synchrony for process groups. If two clients both go from view A
// to view B, they must have received the same messages in between.
type groupSyncChecker struct {
	now  map[messaging.MemberID]*span
	seen map[string]string // the messages seen between each pair of views
}

type span struct {
	from string
	msgs strings.Builder
}

func newGroupSyncChecker() *groupSyncChecker {
	return &groupSyncChecker{now: map[messaging.MemberID]*span{}, seen: map[string]string{}}
}

func (s *groupSyncChecker) add(n *node, client uint64, text string) {
	if sp := s.now[messaging.MemberID{Node: n.id, Client: client}]; sp != nil {
		sp.msgs.WriteString(text)
		sp.msgs.WriteByte(0)
	}
}

func (s *groupSyncChecker) view(k *checker, n *node, client uint64, ev *messaging.ConfigChange) {
	id := messaging.MemberID{Node: n.id, Client: client}
	// Build the view's name from its ring and its members. Two views can have the same name. For example, if a client
	// joins and leaves again, the view before the join and the view after the leave have the same ring and members.
	name := fmt.Sprint(ev.Ring, ev.Members)
	if sp := s.now[id]; sp != nil {
		// Add the joins and leaves to the key, because two clients can arrive at the same member list through
		// different changes. For example, suppose that nodes A and B separate and then merge again. Both nodes end
		// up with the same member list. However, A has seen B leave and rejoin, whereas B has seen A leave and
		// rejoin.
		key := fmt.Sprint(sp.from, " to ", name, ev.Joined, ev.Left)
		got := sp.msgs.String()
		if want, ok := s.seen[key]; ok {
			k.expect("virtual synchrony of groups", got == want, "node %d client %d from %s: %q, elsewhere %q", n.id, client, key, got, want)
		} else {
			s.seen[key] = got
		}
	}
	s.now[id] = &span{from: name}
}
