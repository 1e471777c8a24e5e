// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// An Action is one output of the process group state machine: *Submit, *Deliver, *Synced,
// *Service, *SyncDone, *Refused or *Protest.
type Action interface{ action() }

// A Submit action asks the caller to multicast a message in the total order. The Sync
// field is set for the sync message that follows a ring change.
type Submit struct {
	Body []byte
	Sync bool
}

// A Deliver action asks the caller to pass an event to one local group member.
type Deliver struct {
	Client uint64
	Event  messaging.Event
}

// A Synced action reports that the sync messages of all ring members have been delivered. The Extras field holds the
// opaque data from those messages. The synchronization can change the membership of groups. The events for those
// changes come after the Synced action.
type Synced struct {
	Ring    messaging.RingID
	Members []messaging.NodeID
	Extras  map[messaging.NodeID][]byte
}

// A Service action delivers an ordered message that belongs to the layer above.
type Service struct {
	From messaging.NodeID
	Body []byte
}

// SyncDone reports that the synchronization round has ended.
type SyncDone struct{}

// A Refused action reports that a node sent something other than a valid sync message during a synchronization
// round. The round cannot end without that node's sync message, so the caller must exclude the node from the ring.
// Every node, including the faulty node, emits this action at the same point in the message order. In each round,
// the action is emitted at most once for each faulty node.
type Refused struct {
	Node messaging.NodeID
	Why  string
}

// Protest reports a protocol violation by another node, for logging.
type Protest struct {
	From messaging.NodeID
	What string
}

func (*Submit) action()   {}
func (*Deliver) action()  {}
func (*Synced) action()   {}
func (*Service) action()  {}
func (*SyncDone) action() {}
func (*Refused) action()  {}
func (*Protest) action()  {}

// A Member is one member of a group, for status tools.
type Member struct {
	ID  messaging.MemberID
	PID uint32
}

type group struct {
	pids  map[messaging.MemberID]uint32
	order []messaging.MemberID // sorted members; computed on demand and never modified in place
}

// A Core holds one node's view of the groups. It is not safe for concurrent use.
type Core struct {
	self    messaging.NodeID
	ring    messaging.RingID
	nodes   []messaging.NodeID // members of the ring
	trans   map[messaging.NodeID]bool
	known   map[messaging.NodeID]bool // nodes whose clients are recorded in Core.groups
	syncing bool
	got     map[messaging.NodeID]message // sync messages received in the current synchronization round
	refused map[messaging.NodeID]bool    // nodes refused in this round
	groups  map[string]*group
	where   map[messaging.MemberID]string
	left    map[string][]messaging.MemberChange // departed members, to report with each group's next membership change
}

// New creates a process group state machine that does not belong to a ring yet.
func New(self messaging.NodeID) *Core {
	return &Core{
		self: self, known: map[messaging.NodeID]bool{self: true}, trans: map[messaging.NodeID]bool{self: true}, syncing: true,
		groups: map[string]*group{}, where: map[messaging.MemberID]string{}, left: map[string][]messaging.MemberChange{},
	}
}

// Syncing reports whether a synchronization round is in progress. Submitted messages
// are held back until it ends.
func (c *Core) Syncing() bool { return c.syncing }

// Join returns the message that must be multicast to add a local client to a group.
func (c *Core) Join(client uint64, pid uint32, name string) ([]byte, error) {
	if !validName(name) {
		return nil, fmt.Errorf("%w: a group name must have 1 to %d bytes, not %d", messaging.ErrInvalid, MaxName, len(name))
	}
	return encodeJoin(client, pid, name), nil
}

// Leave returns the message that must be multicast to remove a local client from its
// group.
func (c *Core) Leave(client uint64, reason messaging.Reason) []byte {
	return encodeLeave(client, reason)
}

// Multicast encodes the message that sends a body to the client's group. The argument packed must be true if the
// body is already compressed. Members receive a compressed body as a [Packed] event.
func (c *Core) Multicast(client uint64, body []byte, packed bool) ([]byte, error) {
	if len(body) > messaging.MaxMessage {
		return nil, fmt.Errorf("%w: %d bytes", messaging.ErrTooBig, len(body))
	}
	kind := byte(kindMcast)
	if packed {
		kind = kindPacked
	}
	return encodeMcast(kind, client, body), nil
}

// A Packed event is a message whose body is still compressed. The goroutine that reads the
// event decompresses it. This keeps queues smaller and keeps the work out of the ring's
// goroutine.
type Packed struct{ *messaging.Message }

// ServiceMessage encodes a message that the layer above wants to multicast in the total order. Each
// node receives the body as a [Service] action.
func (c *Core) ServiceMessage(body []byte) []byte {
	return append([]byte{kindService}, body...)
}

// Transitional handles Totem's transitional configuration, which lists the nodes that move to
// the next ring together with this node. Any other node might receive different messages than
// this node from now on, so the method immediately removes the group members on those nodes.
//
// Removing the members later would break virtual synchrony, as in this example:
//
//  1. The network separates node 2 from node 3. A client on node 2 has sent a message,
//     and a client on node 3 has then joined the same group.
//  2. Node 2 delivers the message and the join. Node 3 never receives the message,
//     and delivers only the join.
//  3. Both nodes report the join as a membership change with the same members. The
//     clients on the two nodes have now seen the same two membership changes, but
//     different messages in between.
func (c *Core) Transitional(members []messaging.NodeID) {
	c.trans = setOf(members)
	if !c.syncing {
		c.removeDeparted()
	}
}

// removeDeparted removes the group members on nodes that are missing from the transitional
// configuration. The removal is reported to the remaining members as part of the group's next
// membership change.
func (c *Core) removeDeparted() {
	maps.DeleteFunc(c.known, func(id messaging.NodeID, _ bool) bool { return !c.trans[id] })
	c.dropUnknown()
}

func setOf(ids []messaging.NodeID) map[messaging.NodeID]bool {
	s := make(map[messaging.NodeID]bool, len(ids))
	for _, id := range ids {
		s[id] = true
	}
	return s
}

// Regular starts a synchronization round for a new ring. The extra argument is opaque data
// to include in this node's sync message.
func (c *Core) Regular(ring messaging.RingID, members []messaging.NodeID, extra []byte) []Action {
	c.removeDeparted()
	now := setOf(members)
	maps.DeleteFunc(c.known, func(id messaging.NodeID, _ bool) bool { return !now[id] })
	c.dropUnknown()
	c.ring, c.nodes = ring, slices.Sorted(maps.Keys(now))
	c.syncing, c.got, c.refused = true, map[messaging.NodeID]message{}, map[messaging.NodeID]bool{}
	c.trans = setOf([]messaging.NodeID{c.self})
	return []Action{c.Word(extra)}
}

// The Word method builds this node's sync message for the current synchronization round. The extra parameter is
// opaque data to include in the message.
//
// [Core.Regular] already returns a sync message when the round starts. If the caller delays that message, the message
// can become outdated. The caller should then call Word to build a replacement.
func (c *Core) Word(extra []byte) *Submit {
	return &Submit{Body: encodeSync(c.ring, extra, c.locals(c.self)), Sync: true}
}

// dropUnknown removes the group members on all nodes that are not in c.known.
func (c *Core) dropUnknown() {
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		for _, id := range c.sortedMembers(name) {
			if !c.known[id.Node] {
				c.remove(id, name)
				c.left[name] = append(c.left[name], messaging.MemberChange{Member: id, Reason: messaging.ReasonNodeDown})
			}
		}
	}
}

func (c *Core) locals(node messaging.NodeID) []local {
	var out []local
	for id, name := range c.where {
		if id.Node == node {
			out = append(out, local{client: id.Client, pid: c.groups[name].pids[id], group: name})
		}
	}
	slices.SortFunc(out, func(a, b local) int { return cmp.Compare(a.client, b.client) })
	return out
}

// Deliver handles one message in the total order.
func (c *Core) Deliver(from messaging.NodeID, body []byte) []Action {
	m, err := decode(body)
	switch {
	case c.syncing:
		return c.deliverDuringSync(from, m, err)
	case err != nil:
		return []Action{&Protest{From: from, What: err.Error()}}
	case m.kind == kindSync:
		return []Action{&Protest{From: from, What: "the node's sync message arrived after the synchronization had ended"}}
	}
	return c.process(nil, from, m)
}

// deliverDuringSync handles a message that arrives during a synchronization round. Any message other than a sync
// message is a protocol violation. A correct node sends other messages only after it has received the last sync message
// of the round. Because of the total order, every other node also receives the last sync message first. Every node has
// therefore ended the round before a correct node's other messages arrive.
func (c *Core) deliverDuringSync(from messaging.NodeID, m message, err error) []Action {
	if !slices.Contains(c.nodes, from) || c.refused[from] {
		return nil
	}
	why := ""
	switch _, again := c.got[from]; {
	case err != nil:
		why = err.Error()
	case m.kind != kindSync:
		why = fmt.Sprintf("a message of kind %d arrived before the synchronization had ended", m.kind)
	case m.ring != c.ring:
		why = fmt.Sprintf("the node's sync message is for ring %v instead of ring %v", m.ring, c.ring)
	case again:
		why = "the node sent two sync messages"
	default:
		c.got[from] = m
		if len(c.got) == len(c.nodes) {
			return c.finishSync()
		}
		return nil
	}
	delete(c.got, from)
	c.refused[from] = true
	return []Action{&Refused{Node: from, Why: why}}
}

// finishSync ends the synchronization round.
func (c *Core) finishSync() []Action {
	s := &Synced{Ring: c.ring, Members: slices.Clone(c.nodes), Extras: map[messaging.NodeID][]byte{}}
	out := []Action{s}
	joined := map[string][]messaging.MemberChange{}
	for _, node := range c.nodes {
		m := c.got[node]
		s.Extras[node] = m.body
		if c.known[node] {
			out = c.reconcileMembers(out, node, m.locals)
			continue
		}
		for _, l := range m.locals {
			id := messaging.MemberID{Node: node, Client: l.client}
			if _, there := c.where[id]; there {
				out = append(out, &Protest{From: node, What: fmt.Sprintf("client %d is in two groups", l.client)})
				continue
			}
			c.add(id, l.pid, l.group)
			joined[l.group] = append(joined[l.group], messaging.MemberChange{Member: id, Reason: messaging.ReasonNodeUp})
		}
	}
	c.known = setOf(c.nodes)
	names := setOfNames(c.left, joined)
	for _, name := range names {
		out = c.notifyChange(out, name, joined[name], nil)
	}
	c.syncing, c.got, c.refused = false, nil, nil
	return append(out, &SyncDone{})
}

func setOfNames(a, b map[string][]messaging.MemberChange) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	return slices.Compact(names)
}

// reconcileMembers checks the group members listed in another node's sync message
// against the local records. The two lists should be equal. If they differ, the sync
// message wins and a [Protest] action is emitted.
func (c *Core) reconcileMembers(out []Action, node messaging.NodeID, says []local) []Action {
	if slices.Equal(c.locals(node), says) {
		return out
	}
	out = append(out, &Protest{From: node, What: "the node's list of group members differs from the list that this node has recorded"})
	for _, l := range c.locals(node) {
		if !slices.Contains(says, l) {
			id := messaging.MemberID{Node: node, Client: l.client}
			c.remove(id, l.group)
			c.left[l.group] = append(c.left[l.group], messaging.MemberChange{Member: id, Reason: messaging.ReasonProcDown})
		}
	}
	for _, l := range says {
		id := messaging.MemberID{Node: node, Client: l.client}
		if _, ok := c.where[id]; !ok {
			c.add(id, l.pid, l.group)
			out = c.notifyChange(out, l.group, []messaging.MemberChange{{Member: id, Reason: messaging.ReasonNodeUp}}, nil)
		}
	}
	return out
}

// process applies one message.
func (c *Core) process(out []Action, from messaging.NodeID, m message) []Action {
	id := messaging.MemberID{Node: from, Client: m.client}
	name, member := c.where[id]
	switch {
	case m.kind == kindService:
		return append(out, &Service{From: from, Body: m.body})
	case m.kind == kindJoin && !member:
		c.add(id, m.pid, m.group)
		return c.notifyChange(out, m.group, []messaging.MemberChange{{Member: id, Reason: messaging.ReasonJoin}}, nil)
	case !member || m.kind == kindJoin:
		return append(out, &Protest{From: from, What: fmt.Sprintf("unexpected message of kind %d from client %d", m.kind, m.client)})
	case m.kind == kindLeave:
		c.remove(id, name)
		return c.notifyChange(out, name, nil, []messaging.MemberChange{{Member: id, Reason: m.reason}})
	}
	plain := &messaging.Message{From: id, Body: m.body, Transitional: len(c.left[name]) > 0}
	var msg messaging.Event = plain
	if m.kind == kindPacked {
		msg = &Packed{plain}
	}
	for _, to := range c.sortedMembers(name) {
		if to.Node == c.self {
			out = append(out, &Deliver{Client: to.Client, Event: msg})
		}
	}
	return out
}

func (c *Core) add(id messaging.MemberID, pid uint32, name string) {
	g := c.groups[name]
	if g == nil {
		g = &group{pids: map[messaging.MemberID]uint32{}}
		c.groups[name] = g
	}
	g.pids[id], g.order = pid, nil
	c.where[id] = name
}

func (c *Core) remove(id messaging.MemberID, name string) {
	delete(c.where, id)
	g := c.groups[name]
	delete(g.pids, id)
	g.order = nil
	if len(g.pids) == 0 {
		delete(c.groups, name)
	}
}

// sortedMembers returns the members of a group as a sorted slice, which is never modified
// afterward. The slice is cached to avoid sorting once per member, because a ring change can
// add or remove thousands of members at once.
func (c *Core) sortedMembers(name string) []messaging.MemberID {
	g := c.groups[name]
	if g == nil {
		return nil
	}
	if g.order == nil {
		g.order = slices.SortedFunc(maps.Keys(g.pids), compareMembers)
	}
	return g.order
}

func compareMembers(a, b messaging.MemberID) int {
	return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Client, b.Client))
}

// notifyChange notifies a group's local members of a change, including any earlier departures
// that have not been reported yet.
func (c *Core) notifyChange(out []Action, name string, joined, left []messaging.MemberChange) []Action {
	if gone := c.left[name]; len(gone) > 0 {
		left = append(gone, left...)
		delete(c.left, name)
	}
	ids := c.sortedMembers(name)
	var ev *messaging.ConfigChange
	for _, id := range ids {
		if id.Node != c.self {
			continue
		}
		if ev == nil {
			ev = &messaging.ConfigChange{Ring: c.ring, Members: ids, Joined: joined, Left: left}
		}
		out = append(out, &Deliver{Client: id.Client, Event: ev})
	}
	return out
}

// Groups lists all groups with their members.
func (c *Core) Groups() map[string][]Member {
	out := make(map[string][]Member, len(c.groups))
	for name, g := range c.groups {
		for _, id := range c.sortedMembers(name) {
			out[name] = append(out[name], Member{ID: id, PID: g.pids[id]})
		}
	}
	return out
}

// PID returns the process ID of a member, and reports whether that member is in a group.
func (c *Core) PID(id messaging.MemberID) (uint32, bool) {
	name, ok := c.where[id]
	if !ok {
		return 0, false
	}
	return c.groups[name].pids[id], true
}

// HasMemberOn reports whether a group has a member on the given node.
func (c *Core) HasMemberOn(node messaging.NodeID, name string) bool {
	return slices.ContainsFunc(c.sortedMembers(name), func(m messaging.MemberID) bool { return m.Node == node })
}

// Count returns the number of groups and members, for metrics.
func (c *Core) Count() (groups, members int) { return len(c.groups), len(c.where) }
