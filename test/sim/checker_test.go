// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
	"github.com/quorate/quorate/messaging/totem"
)

// incarnationID identifies one run of a node, from its start to its crash.
type incarnationID struct {
	node        messaging.NodeID
	incarnation int
}

// A stream is a sequence of messages from one sender. The messages of a stream must be delivered in order. Each sender
// has one stream for its sync messages and one for each flow of ordinary messages. Messages in different streams may
// overtake each other.
type stream struct {
	from incarnationID
	sync bool
	flow uint64
}

// configRecord records what a node saw during one regular ring configuration and during the transitional
// configuration that followed it. The record has a separate list of delivered messages for each of the two
// configurations.
type configRecord struct {
	ring      messaging.RingID
	number    int32
	members   []messaging.NodeID
	regular   []msgID
	trans     []msgID
	inTrans   bool
	synced    []messaging.NodeID // nodes whose sync message was delivered
	transMemb []messaging.NodeID // members of the transitional configuration
	next      messaging.RingID   // the following ring, if there was one
}

// A history is everything that a node saw between its start and its crash.
type history struct {
	id      incarnationID
	configs []*configRecord
	// The slice "seen" has one entry for each message. The entry is 0 if the node has not delivered the message.
	// If the node has delivered the message on ring number n, the entry is n+1.
	seen    []int32
	last    map[stream]uint64 // counter of the latest delivered message in each stream
	crashed bool
}

func (h *history) currentConfig() *configRecord {
	if len(h.configs) == 0 {
		return nil
	}
	return h.configs[len(h.configs)-1]
}

// A checker records what applications see, and detects violations of the messaging invariants. This package calls
// those invariants rules. Some rules are checked during the run and others at its end, but all violations go into
// the same list.
type checker struct {
	sent         []sentMessage
	incarnations map[incarnationID]*history
	order        []incarnationID
	rings        map[messaging.RingID][]messaging.NodeID // regular configurations by id
	names        []messaging.RingID                      // ring IDs, indexed by ring number
	numbers      map[messaging.RingID]int32
	ringSeq      map[messaging.NodeID]uint64 // each node's newest ring, across all its incarnations
	// versions holds the protocol version of each ring.
	versions map[messaging.RingID]protocol.Version
	// The flag holdSync is set if a new ring must finish its synchronization before it delivers ordinary messages.
	holdSync       bool
	faults         []string
	spans          *groupSyncChecker
	tables         map[messaging.RingID]uint64 // digest of the process groups after each synchronization
	deliveryChecks [numDeliveryRules]uint64    // how often each per-delivery rule was checked
	checks         map[string]uint64           // how often each rule was checked
}

// sentMessage is the checker's record of a message that an application submitted.
type sentMessage struct {
	id   msgID
	sync bool
	flow uint64
	sum  uint32
	ring int32 // 1 plus the number of the ring that delivered the message; 0 if undelivered
}

// deliveryRule enumerates the rules that are checked on every delivery.
type deliveryRule int

const (
	noCreation deliveryRule = iota
	noDuplication
	fifo
	oneRing
	itsConfiguration
	senderMember
	syncFirst
	transSender
	numDeliveryRules
)

var deliveryRuleNames = [numDeliveryRules]string{
	"no creation", "no duplication", "fifo", "one ring for a message", "message in its configuration",
	"sender is a member", "synchronization first", "sender is a transitional member",
}

const maxFaults = 10

func newChecker() *checker {
	return &checker{
		numbers: map[messaging.RingID]int32{}, spans: newGroupSyncChecker(), tables: map[messaging.RingID]uint64{}, incarnations: map[incarnationID]*history{}, rings: map[messaging.RingID][]messaging.NodeID{},
		ringSeq: map[messaging.NodeID]uint64{}, checks: map[string]uint64{},
		versions: map[messaging.RingID]protocol.Version{},
	}
}

// expect records a violation of the named rule unless ok is true.
func (k *checker) expect(rule string, ok bool, format string, args ...any) {
	k.checks[rule]++
	if !ok && len(k.faults) < maxFaults {
		k.faults = append(k.faults, rule+": "+fmt.Sprintf(format, args...))
	}
}

func (k *checker) started(n messaging.NodeID, incarnation int) *history {
	id := incarnationID{n, incarnation}
	k.incarnations[id] = &history{id: id, last: map[stream]uint64{}}
	k.order = append(k.order, id)
	return k.incarnations[id]
}

func (k *checker) crashed(n messaging.NodeID, incarnation int) {
	k.incarnations[incarnationID{n, incarnation}].crashed = true
}

func (k *checker) submitted(id msgID, ev *totem.Submit) {
	k.sent = append(k.sent, sentMessage{id: id, sync: ev.Sync, flow: ev.Flow, sum: crc32.ChecksumIEEE(ev.Body)})
}

// deliveredIn returns n+1 if the node delivered message m on ring number n. It returns 0 if the node never
// delivered the message.
func (h *history) deliveredIn(m int) int32 {
	if m >= len(h.seen) {
		return 0
	}
	return h.seen[m]
}

// ringNumber returns the small integer that the checker uses to identify a ring.
func (k *checker) ringNumber(r messaging.RingID) int32 {
	n, ok := k.numbers[r]
	if !ok {
		n = int32(len(k.names))
		k.names = append(k.names, r)
		k.numbers[r] = n
	}
	return n
}

// checkGroupsAgree checks that all nodes have the same process groups at the end of a
// synchronization.
func (k *checker) checkGroupsAgree(n messaging.NodeID, incarnation int, ring messaging.RingID, table uint64) {
	if other, ok := k.tables[ring]; ok {
		k.expect("groups agree", other == table,
			"node %d incarnation %d: its groups differ from the other nodes' after the synchronization on ring %v", n, incarnation, ring)
	}
	k.tables[ring] = table
}

// checkDelivery checks the rules that apply to each delivered message.
func (k *checker) checkDelivery(h *history, d *totem.Deliver, id msgID, m int, sync, ok bool) {
	rule := func(r deliveryRule, ok bool, format string, args ...any) {
		if k.deliveryChecks[r]++; !ok {
			who := fmt.Sprintf("node %d incarnation %d message %v on ring %v: ", h.id.node, h.id.incarnation, id, d.Ring)
			k.expect(deliveryRuleNames[r], false, "%s", who+fmt.Sprintf(format, args...))
		}
	}
	if !ok || m < 0 || m >= len(k.sent) {
		rule(noCreation, false, "never sent (from %d)", d.From)
		return
	}
	was := &k.sent[m]
	if was.id != id || was.sync != sync || d.From != id.node || was.sum != crc32.ChecksumIEEE(d.Body) {
		rule(noCreation, false, "body changed, or never sent (from %d)", d.From)
		return
	}
	k.deliveryChecks[noCreation]++
	ring := int32(0)
	s := h.currentConfig()
	if s != nil && s.ring == d.Ring {
		ring = s.number + 1
	} else {
		ring = k.ringNumber(d.Ring) + 1
	}
	rule(noDuplication, h.deliveredIn(m) == 0, "delivered twice")
	if m >= len(h.seen) {
		h.seen = append(h.seen, make([]int32, max(m+1, len(k.sent))-len(h.seen))...)
	}
	h.seen[m] = ring
	origin := stream{incarnationID{id.node, id.incarnation}, sync, was.flow}
	if last := h.last[origin]; last >= id.count {
		rule(fifo, false, "after #%d of the same sender and flow", last)
	}
	k.deliveryChecks[fifo]++
	h.last[origin] = id.count
	if was.ring != 0 && was.ring != ring {
		rule(oneRing, false, "elsewhere on ring %v", k.names[was.ring-1])
	}
	k.deliveryChecks[oneRing]++
	was.ring = ring
	if s == nil {
		rule(itsConfiguration, false, "before the first configuration")
		return
	}
	if s.ring != d.Ring {
		rule(itsConfiguration, false, "delivered in configuration %v", s.ring)
	}
	k.deliveryChecks[itsConfiguration]++
	if !slices.Contains(s.members, id.node) {
		rule(senderMember, false, "members are %v", s.members)
	}
	k.deliveryChecks[senderMember]++
	if k.holdSync {
		if sync {
			s.synced = append(s.synced, id.node)
		} else {
			rule(syncFirst, slices.Contains(s.synced, id.node), "delivered before its sender's sync message")
		}
	}
	if !s.inTrans {
		s.regular = append(s.regular, id)
		return
	}
	s.trans = append(s.trans, id)
	rule(transSender, slices.Contains(s.transMemb, id.node), "its sender is not a transitional member")
}

// counts returns how often each rule was checked.
func (k *checker) counts() map[string]uint64 {
	for r, n := range k.deliveryChecks {
		k.checks[deliveryRuleNames[r]] += n
		k.deliveryChecks[r] = 0
	}
	return k.checks
}

// checkConfChange checks that a configuration change is valid, and that it is
// consistent with the node's previous configuration.
func (k *checker) checkConfChange(n messaging.NodeID, incarnation int, c *totem.ConfChange) {
	h := k.incarnations[incarnationID{n, incarnation}]
	s := h.currentConfig()
	who := fmt.Sprintf("node %d incarnation %d %v", n, incarnation, c)
	k.expect("member of my configuration", slices.Contains(c.Members, n), "%s", who)
	if c.Kind == totem.Transitional {
		if s == nil || s.inTrans {
			k.expect("alternation", false, "%s: not after a regular one", who)
			return
		}
		s.inTrans, s.transMemb, s.next = true, c.Members, c.Ring
		k.expect("transitional members", subset(c.Members, s.members), "%s: of %v", who, s.members)
		k.expect("left list", slices.Equal(c.Left, minus(s.members, c.Members)) && len(c.Joined) == 0, "%s: from %v", who, s.members)
		return
	}
	k.expect("alternation", s == nil || s.inTrans, "%s: regular without a transitional", who)
	along := []messaging.NodeID(nil)
	if s != nil {
		k.expect("ring of the change", s.next == c.Ring, "%s: transitional said %v", who, s.next)
		along = s.transMemb
	}
	k.expect("transitional members", subset(along, c.Members), "%s: transitional %v", who, along)
	k.expect("joined list", slices.Equal(c.Joined, minus(c.Members, along)) && len(c.Left) == 0, "%s: transitional %v", who, along)
	k.expect("ring ids grow", c.Ring.Seq > k.ringSeq[n], "%s: had %x before", who, k.ringSeq[n])
	k.ringSeq[n] = c.Ring.Seq
	if m, known := k.rings[c.Ring]; known {
		k.expect("one member list for a ring id", slices.Equal(m, c.Members), "%s: elsewhere %v", who, m)
	}
	k.rings[c.Ring] = c.Members
	h.configs = append(h.configs, &configRecord{ring: c.Ring, number: k.ringNumber(c.Ring), members: c.Members})
}

// finish checks that the nodes agree with each other. These checks run at the end because
// they need the complete histories.
func (k *checker) finish() {
	byRing := map[messaging.RingID][]incarnationID{}
	var rings []messaging.RingID
	for _, id := range k.order {
		for _, s := range k.incarnations[id].configs {
			if byRing[s.ring] == nil {
				rings = append(rings, s.ring)
			}
			byRing[s.ring] = append(byRing[s.ring], id)
		}
	}
	for _, ring := range rings {
		incarnations := byRing[ring]
		for _, id := range incarnations {
			k.checkTransitionalMembers(ring, id, byRing)
		}
		for i, a := range incarnations {
			for _, b := range incarnations[i+1:] {
				k.compareNodes(ring, k.at(a, ring), k.at(b, ring), a, b)
			}
		}
	}
	k.checkSelfDelivery()
}

// checkTransitionalMembers checks the members of a transitional configuration. When a node moves from ring A to ring B,
// the transitional configuration must contain exactly the nodes that moved from A to B.
func (k *checker) checkTransitionalMembers(ring messaging.RingID, id incarnationID, byRing map[messaging.RingID][]incarnationID) {
	s := k.at(id, ring)
	if !k.hasSuccessor(id, s) {
		return
	}
	for _, other := range byRing[s.next] {
		from := k.previousRing(other, s.next)
		k.expect("transitional agreement", slices.Contains(s.transMemb, other.node) == (from == ring),
			"%v from ring %v to %v: transitional %v, but %v came from %v", id, ring, s.next, s.transMemb, other, from)
	}
}

// previousRing returns the ring that a node was on before it joined the given ring.
func (k *checker) previousRing(id incarnationID, ring messaging.RingID) (r messaging.RingID) {
	for _, s := range k.incarnations[id].configs {
		if s.ring == ring {
			return r
		}
		r = s.ring
	}
	return r
}

func (k *checker) at(id incarnationID, ring messaging.RingID) *configRecord {
	for _, s := range k.incarnations[id].configs {
		if s.ring == ring {
			return s
		}
	}
	return nil
}

// compareNodes compares what two nodes saw in one regular configuration.
func (k *checker) compareNodes(ring messaging.RingID, a, b *configRecord, x, y incarnationID) {
	who := fmt.Sprintf("ring %v nodes %v and %v", ring, x, y)
	n := min(len(a.regular), len(b.regular))
	k.expect("total order", slices.Equal(a.regular[:n], b.regular[:n]), "%s: %v and %v", who, a.regular, b.regular)
	all, bll := slices.Concat(a.regular, a.trans), slices.Concat(b.regular, b.trans)
	k.expect("total order", sameOrder(all, bll), "%s: %v and %v", who, all, bll)
	if !k.hasSuccessor(x, a) || !k.hasSuccessor(y, b) {
		return
	}
	if a.next != b.next {
		return
	}
	// Both nodes moved from the same configuration to the same next configuration, so they
	// must have delivered the same messages.
	k.expect("virtual synchrony", slices.Equal(all, bll), "%s to %v: %v + %v and %v + %v", who, a.next, a.regular, a.trans, b.regular, b.trans)
	k.expect("transitional agreement", slices.Equal(a.transMemb, b.transMemb), "%s to %v: %v and %v", who, a.next, a.transMemb, b.transMemb)
	k.expect("transitional agreement", slices.Contains(a.transMemb, y.node) && slices.Contains(b.transMemb, x.node),
		"%s to %v: not in each other's set %v", who, a.next, a.transMemb)
}

// hasSuccessor reports whether the node installed another configuration after the
// given one.
func (k *checker) hasSuccessor(id incarnationID, s *configRecord) bool {
	return s.inTrans && k.at(id, s.next) != nil
}

// checkSelfDelivery checks that a sender delivers its own messages. Suppose that some node delivered a message on
// a ring, and that the message's sender later installed another ring. The sender must then have delivered that
// message too.
func (k *checker) checkSelfDelivery() {
	for m := range k.sent {
		from := &k.sent[m]
		sender := k.incarnations[incarnationID{from.id.node, from.id.incarnation}]
		if from.ring == 0 {
			continue // nobody delivered it
		}
		ring := k.names[from.ring-1]
		s := k.at(sender.id, ring)
		if s == nil || !k.hasSuccessor(sender.id, s) {
			continue
		}
		k.expect("self delivery", sender.deliveredIn(m) != 0, "message %v on ring %v was delivered, but not to its sender", from.id, ring)
	}
}

// checkAllDelivered checks that all messages of surviving nodes were delivered.
func (k *checker) checkAllDelivered() {
	for m := range k.sent {
		from := &k.sent[m]
		h := k.incarnations[incarnationID{from.id.node, from.id.incarnation}]
		if h.crashed || from.sync {
			continue
		}
		number := h.deliveredIn(m)
		if k.expect("liveness", number != 0, "message %v was never delivered to its sender", from.id); number == 0 {
			continue
		}
		ring := k.names[number-1]
		for _, id := range k.order {
			o := k.incarnations[id]
			if s := k.at(id, ring); s == nil || o.crashed || s.inTrans {
				continue
			}
			k.expect("liveness", o.deliveredIn(m) != 0, "message %v on ring %v was never delivered at %v", from.id, ring, id)
		}
	}
}

// countDelivered returns the number of messages that at least one node delivered.
func (k *checker) countDelivered() (n int) {
	for m := range k.sent {
		if k.sent[m].ring != 0 {
			n++
		}
	}
	return n
}

func subset(a, b []messaging.NodeID) bool {
	for _, n := range a {
		if !slices.Contains(b, n) {
			return false
		}
	}
	return true
}

func minus(a, b []messaging.NodeID) []messaging.NodeID {
	var out []messaging.NodeID
	for _, n := range a {
		if !slices.Contains(b, n) {
			out = append(out, n)
		}
	}
	return out
}

// sameOrder reports whether the elements that occur in both a and b have the same order in both.
func sameOrder(a, b []msgID) bool {
	if len(a) == len(b) && slices.Equal(a, b) {
		return true
	}
	pos := make(map[msgID]int, len(b))
	for i, m := range b {
		pos[m] = i
	}
	last := -1
	for _, m := range a {
		if p, ok := pos[m]; ok {
			if p <= last {
				return false
			}
			last = p
		}
	}
	return true
}
