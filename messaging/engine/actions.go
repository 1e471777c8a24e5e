// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// handleTotemAction executes one action of the Totem state machine.
func (e *Engine) handleTotemAction(a totem.Action) {
	switch a := a.(type) {
	case *totem.Send:
		count(&e.traffic.tx, a.Packet)
		kind := auth.Data
		if a.Token {
			kind = auth.Token
		}
		e.send(kind, a.To, a.Packet)
	case *totem.SetTimer:
		e.setTimer(a.ID, a.After)
	case *totem.StopTimer:
		if t := e.timers[a.ID]; t != nil {
			t.Stop()
		}
	case *totem.PersistRingSeq:
		e.persistRingNumber(a.Seq)
	case *totem.Deliver:
		e.stats.delivered++
		e.countGroupMessage(a.From, a.Body)
		e.handleGroupActions(e.groups.Deliver(a.From, a.Body))
		e.completeDepartures()
		e.noteFirstController(a.From)
	case *totem.ConfChange:
		e.onConfChange(a)
	case *totem.Notice:
		e.logNotice(a)
	}
}

func (e *Engine) setTimer(id totem.TimerID, after time.Duration) {
	if t := e.timers[id]; t != nil {
		t.Reset(after)
		return
	}
	e.timers[id] = e.cfg.Clock.AfterFunc(after, func() { e.post(timerFired{id}) })
}

// handleGroupActions executes actions of the process group state machine.
func (e *Engine) handleGroupActions(as []cpg.Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *cpg.Submit:
			e.todo = append(e.todo, &totem.Submit{Body: a.Body, Sync: a.Sync})
		case *cpg.Deliver:
			e.deliver(a)
		case *cpg.Synced:
			e.onSynced(a)
		case *cpg.Service:
			e.handleOperation(a)
		case *cpg.SyncDone:
			e.announce("notice", "MAIN", "Completed service synchronization, ready to provide service.")
			e.announceRing()
			e.todo = append(e.todo, &totem.SyncDone{})
		case *cpg.Refused:
			e.rejectMember(a.Node, a.Why)
		case *cpg.Protest:
			e.stats.protests++
			e.cfg.Log.Error("a node violated the group protocol", "node", uint32(a.From), "reason", a.What)
		}
	}
}

// deliver adds an event to a member's queue. It disconnects a member whose queue is full.
func (e *Engine) deliver(a *cpg.Deliver) {
	m := e.members[a.Client]
	if m == nil {
		return
	}
	m.dispatched++
	m.admitted = true
	event := a.Event
	if change, ok := event.(*messaging.ConfigChange); ok && m.group == dlm.Group {
		e.noteDLMChange(change)
	}
	if change, ok := event.(*messaging.ConfigChange); ok && m.session != nil {
		event = e.describeChange(change)
	}
	if !e.push(m.queue, event) {
		e.cfg.Log.Warn("disconnected a client that does not read its messages", "group", m.group, "client", a.Client, "pid", m.pid)
		e.dropMember(m, messaging.ReasonProcDown)
	}
}

// push adds an event to a queue, whose reader is woken at the end of the step. It reports false if the queue has overflowed.
func (e *Engine) push(q *eventQueue, ev messaging.Event) bool {
	if !q.push(ev) {
		e.stats.cutOff++
		return false
	}
	if !q.fresh {
		q.fresh = true
		e.pendingWakeups = append(e.pendingWakeups, q)
	}
	return true
}

// onConfChange passes a membership change to the state machines for process groups and
// quorum.
func (e *Engine) onConfChange(c *totem.ConfChange) {
	e.refusals.noteChange(c)
	if c.Kind == totem.Transitional {
		e.traffic.gaps.Formed(e.now, len(c.Left) == 0)
		e.groups.Transitional(c.Members)
		e.handleQuorumActions(e.votes.Left(c.LeftClean))
		e.arbitration.lost = e.arbitration.lost || slices.ContainsFunc(c.Left,
			func(id messaging.NodeID) bool { return !slices.Contains(c.LeftClean, id) })
		e.announceLost(c)
		e.noteDepartures(c)
		e.noteUnnoticedLosses(c)
		return
	}
	e.stats.membershipChanges++
	e.onRingFormed()
	e.announceMembership(c)
	e.ring, e.ringSet, e.protocol = c.Ring, slices.Clone(c.Members), c.Version
	e.skipNeedlessWait(c.Members)
	e.updateMonitoredMembers()
	for _, id := range c.Joined {
		e.arrivals[id] = arrival{ring: c.Ring.Seq}
	}
	e.todo = slices.DeleteFunc(e.todo, isSyncEvent)
	e.publishMembers(c)
	e.handleReloadActions(e.reload.core.Changing(c.Ring))
	round := e.groups.Regular(c.Ring, c.Members)
	e.handleGroupActions(round[:len(round)-1]) // the last action is our sync message; holdSync sends that later
	e.holdSync(c)
}

// The send method queues a ring packet for one node, or for all nodes if the destination is 0. A packet for all nodes
// goes to the multicast group, if there is one. In addition, a unicast copy goes to each live node that multicast does
// not reach. A node that is down gets no copy. Until it answers, that node receives only handshake packets (hellos) and
// heartbeats.
func (e *Engine) send(kind auth.Kind, to messaging.NodeID, packet []byte) {
	sealed := e.seal(kind, to, packet)
	if sealed == nil {
		return
	}
	o := outgoing{kind: kind, to: to, plain: packet, sealed: sealed}
	if to != 0 {
		e.one = e.appendTargets(e.one[:0], to, kind == auth.Token)
		e.sendEach(e.one, &o)
		return
	}
	grouped := e.multicast(&o)
	if len(e.fan) == 0 || e.fanVital != e.vital {
		e.fan, e.fanVital = e.fan[:0], e.vital
		for id := range e.peers {
			if e.links.Up(id) && (!grouped || !e.links.Reached(id)) {
				e.fan = e.appendTargets(e.fan, id, false)
			}
		}
	}
	e.sendEach(e.fan, &o)
}

// The type outgoing holds a packet that is being sent. The packet is encrypted once for all recipients, and is
// split into parts if the MTU of a path is too small.
type outgoing struct {
	kind   auth.Kind
	to     messaging.NodeID
	plain  []byte
	sealed []byte
	parts  [][]byte // encrypted parts; nil until they are needed
}

// multicast queues a packet on each link that has a multicast group.
func (e *Engine) multicast(o *outgoing) (sent bool) {
	for _, l := range e.cfg.Links {
		if !l.Group.IsValid() {
			continue
		}
		sent = true
		size := len(o.sealed)
		if limit := e.multicastLimit(l.Number); limit != 0 && size > limit {
			for _, part := range e.fragment(o) {
				e.out = append(e.out, transport.Datagram{Link: l.Number, Data: part})
			}
		} else {
			e.out = append(e.out, transport.Datagram{Link: l.Number, Data: o.sealed})
		}
		for _, p := range e.peers {
			p.counts[l.Number].data.sent(size)
		}
	}
	return sent
}

// multicastLimit returns the largest payload size that fits the paths to all live nodes on link l, or 0 if there is no
// limit.
func (e *Engine) multicastLimit(l int) int {
	least := 0
	for id, p := range e.peers {
		if n := p.limit[l]; n != 0 && (least == 0 || n < least) && e.links.Up(id) {
			least = n
		}
	}
	return least
}

// appendTargets appends to dst the network paths on which to send a packet to the given node. It
// also tells the link monitor that those paths are being used.
func (e *Engine) appendTargets(dst []target, id messaging.NodeID, token bool) []target {
	p := e.peers[id]
	if p == nil {
		return dst
	}
	for _, l := range e.links.Choose(id, token, e.vital) {
		dst = append(dst, target{p, l, p.addrs[l]})
		e.links.Sent(id, l)
	}
	return dst
}

func (e *Engine) sendEach(to []target, o *outgoing) {
	for _, t := range to {
		t.peer.counts[t.link].data.sent(len(o.sealed))
		if limit := t.peer.limit[t.link]; limit == 0 || len(o.sealed) <= limit {
			e.out = append(e.out, transport.Datagram{Link: t.link, To: t.to, Data: o.sealed})
			continue
		}
		for _, part := range e.fragment(o) {
			e.out = append(e.out, transport.Datagram{Link: t.link, To: t.to, Data: part})
		}
	}
}

// maxArena limits the size, in bytes, of the reusable buffer for encrypted packets. If the buffer has grown beyond
// this capacity, it is released instead of being reused for the next batch.
const maxArena = 8 << 20

func (e *Engine) seal(kind auth.Kind, to messaging.NodeID, plain []byte) []byte {
	at := len(e.arena)
	timed, began := e.sealing.shouldSample(), time.Duration(0)
	if timed {
		began = e.cfg.Clock.Now()
	}
	grown, err := e.guard.Seal(e.arena, kind, to, plain)
	if timed {
		e.sealing.note(e.cfg.Clock.Now() - began)
	}
	if err != nil {
		e.fail(err)
		return nil
	}
	e.arena = grown
	return grown[at:len(grown):len(grown)]
}

// wakeReaders wakes the group readers that have new events. It is called once at the end
// of each engine step, so that a reader gets all events of that step in one batch.
func (e *Engine) wakeReaders() {
	for _, q := range e.pendingWakeups {
		q.fresh = false
		q.wake()
	}
	clear(e.pendingWakeups)
	e.pendingWakeups = e.pendingWakeups[:0]
}

// flush sends the queued packets in order.
func (e *Engine) flush() {
	if len(e.out) > 0 {
		e.wire.Send(e.out)
	}
	clear(e.out)
	e.out, e.fan = e.out[:0], e.fan[:0]
	if cap(e.arena) > maxArena {
		e.arena = nil
	}
	e.arena = e.arena[:0]
}

// tick advances the link monitor's clock and runs the periodic checks.
func (e *Engine) tick() {
	acts := e.links.Tick(e.now)
	e.stats.late = max(e.stats.late, e.links.Late())
	if late := e.links.Late(); late > e.cfg.Totem.Token*8/10 {
		e.recordSchedMiss(late)
		e.announce("warning", "MAIN", "Corosync main process was not scheduled (@%d) for %d ms (threshold is %d ms). "+
			"Consider token timeout increase.",
			e.cfg.Clock.Wall().UnixMilli(), late.Milliseconds(), (e.cfg.Totem.Token * 8 / 10).Milliseconds())
	}
	e.prolongAutomaticLease()
	e.handleLinkActions(acts)
	e.checkUnnoticedLosses()
	e.publishSilences()
	e.reportLinks() // a reload may have added or removed links
	e.applyPathMTUs()
	e.warnIfTokenOverdue()
	e.suggestTokenTimeout()
	e.reloadIfAddressChanged()
	e.withdrawIfStalled()
	if len(e.peers) == 0 || len(e.cfg.Nodes) == 0 {
		e.multicastHello()
	}
	e.step(nil)
}

// multicastHello multicasts a hello, so that nodes can find each other without a nodelist.
func (e *Engine) multicastHello() {
	hello, err := e.guard.Hello(nil, 0)
	if err == nil {
		e.multicast(&outgoing{sealed: hello})
	}
}

func (e *Engine) handleLinkActions(as []link.Action) {
	var down []messaging.NodeID
	if len(as) > 0 {
		e.fan = e.fan[:0]
	}
	for _, a := range as {
		switch a := a.(type) {
		case *link.SendBeat:
			e.sendHeartbeat(a)
		case *link.SendGroup:
			if sealed := e.seal(auth.Beat, 0, nil); sealed != nil {
				e.out = append(e.out, transport.Datagram{Link: a.Link, Data: sealed})
			}
		case *link.GroupChange:
			e.logMulticastChange(a)
		case *link.PeerDown:
			e.cfg.Log.Warn("peer silent", "node", uint32(a.Peer), "reason", a.Why)
			down = append(down, a.Peer)
		case *link.PeerGone:
			e.noteEvidence(finding{a.Peer, a.Source, a.Detail})
		case *link.PeerResumed:
			e.reportPause(a)
		case *link.PeerUp:
			e.cfg.Log.Info("peer is reachable", "node", uint32(a.Peer))
			e.step(&totem.SuspectCleared{Node: a.Peer})
		case *link.LinkChange:
			state := "down"
			if a.Up {
				state = "up"
			} else {
				e.stats.linkDown++
			}
			if p := e.peers[a.Peer]; p != nil {
				p.counts[a.Link].countTransition(a.Up)
			}
			e.cfg.Log.Info("link changed", "node", uint32(a.Peer), "link", a.Link, "to", state)
			e.announce("notice", "KNET", "link: host: %d link: %d is %s", a.Peer, a.Link, state)
			e.reportLinks()
		}
	}
	if len(down) > 0 {
		e.step(&totem.SuspectDown{Nodes: down})
	}
}

// sendHeartbeat sends a heartbeat, or a hello if the handshake with the peer is not complete.
func (e *Engine) sendHeartbeat(b *link.SendBeat) {
	p := e.peers[b.Peer]
	if p == nil {
		return
	}
	to := p.addrs[b.Link]
	if !e.guard.Proven(b.Peer) {
		e.sendHello(b.Peer, b.Link, to)
		return
	}
	plain := b.Append(e.beatBuf[:0])
	if b.Probe {
		if n := int(b.Size) - headersOf(to.Addr()) - auth.Overhead; n > len(plain) {
			plain = append(plain, make([]byte, n-len(plain))...)
		}
	}
	e.beatBuf = plain
	if sealed := e.seal(auth.Beat, b.Peer, plain); sealed != nil {
		p.counts[b.Link].countersFor(&b.Beat).sent(len(sealed))
		e.out = append(e.out, transport.Datagram{Link: b.Link, To: to, Data: sealed})
	}
}

// These constants limit the rate of hellos sent to one peer.
const (
	maxHellos   = 16
	helloPeriod = 100 * time.Millisecond
)

// sendHello sends a handshake packet. It sends at most maxHellos per helloPeriod, so that an attacker cannot use forged
// packets to make this node flood a peer.
func (e *Engine) sendHello(id messaging.NodeID, l int, to netip.AddrPort) {
	p := e.peers[id]
	if p == nil {
		if len(e.cfg.Nodes) > 0 || len(e.peers) >= maxPeers {
			return
		}
		p = e.addPeer(id, map[int]netip.Addr{l: to.Addr()})
	}
	now := e.cfg.Clock.Now()
	if now-p.since >= helloPeriod {
		p.since, p.hellos = now, 0
	}
	p.hellos++
	if p.hellos > maxHellos {
		return
	}
	sealed, err := e.guard.Hello(nil, id)
	if err != nil {
		return
	}
	e.out = append(e.out, transport.Datagram{Link: l, To: to, Data: sealed})
}

func (e *Engine) onPeerRefused(r refused) {
	e.recordLinkFault(r.link, r.dst, portClosed)
	for id, p := range e.peers {
		if ap, ok := p.addrs[r.link]; ok && ap.Addr() == r.dst {
			e.handleLinkActions(e.links.Refused(id, r.link))
		}
	}
	e.step(nil)
}

func (e *Engine) onPacketTooBig(t tooBig) {
	for id, p := range e.peers {
		if ap, ok := p.addrs[t.link]; ok && ap.Addr() == t.dst {
			e.links.TooBig(id, t.link, t.size)
		}
	}
	e.applyPathMTUs()
}

// announceLost logs the nodes that dropped out of the ring without sending a leave
// message.
func (e *Engine) announceLost(c *totem.ConfChange) {
	var lost []messaging.NodeID
	for _, id := range c.Left {
		if !slices.Contains(c.LeftClean, id) {
			lost = append(lost, id)
		}
	}
	if len(lost) > 0 {
		e.announce("notice", "TOTEM", "Failed to receive the leave message. failed:%s", idList(lost))
	}
}

func (e *Engine) announceMembership(c *totem.ConfChange) {
	var joined, left []messaging.NodeID
	for _, id := range c.Members {
		if !slices.Contains(e.ringSet, id) && id != e.cfg.Self || slices.Contains(c.Joined, id) {
			joined = append(joined, id)
		}
	}
	for _, id := range e.ringSet {
		if !slices.Contains(c.Members, id) {
			left = append(left, id)
		}
	}
	text := fmt.Sprintf("A new membership (%s) was formed. Members", c.Ring)
	if len(joined) > 0 {
		text += " joined:" + idList(joined)
	}
	if len(left) > 0 {
		text += " left:" + idList(left)
	}
	e.announce("notice", "TOTEM", "%s", text)
	e.cfg.Log.Info("membership formed", "ring", c.Ring.String(), "members", plainIDs(c.Members),
		"joined", plainIDs(joined), "left", plainIDs(left), "protocol", uint8(c.Version))
	e.announce("notice", "QUORUM", "Sync members[%d]:%s", len(c.Members), idList(c.Members))
	if len(joined) > 0 {
		e.announce("notice", "QUORUM", "Sync joined[%d]:%s", len(joined), idList(joined))
	}
	if len(left) > 0 {
		e.announce("notice", "QUORUM", "Sync left[%d]:%s", len(left), idList(left))
	}
}

func idList(ids []messaging.NodeID) string {
	var b strings.Builder
	for _, id := range ids {
		fmt.Fprintf(&b, " %d", id)
	}
	return b.String()
}

// plainIDs converts node IDs to plain integers for logging.
func plainIDs(ids []messaging.NodeID) []uint32 {
	out := make([]uint32, len(ids))
	for i, id := range ids {
		out[i] = uint32(id)
	}
	return out
}

// logNotice logs a notice from the Totem state machine.
func (e *Engine) logNotice(n *totem.Notice) {
	switch n.Name {
	case "state_changed":
		e.cfg.Log.Debug("ring state changed", "from", n.From, "to", n.To, "cause", n.Why)
		if n.From == "operational" {
			e.arbitration.lease.Part()
		}
		if strings.HasPrefix(n.Why, "consensus timeout") {
			e.warnIfNoConsensus()
		}
		if n.From == "operational" && n.To == "gather" && strings.Contains(n.Why, "token") {
			e.stats.tokenLost++
			e.announce("notice", "TOTEM",
				"A processor failed, forming new configuration: token timed out (%dms), waiting %dms for consensus.",
				e.cfg.Totem.Token.Milliseconds(), (e.cfg.Totem.Token * 12 / 10).Milliseconds())
		}
	case "process_paused":
		e.cfg.Log.Warn("this daemon was paused or got no CPU time", "for", n.Why)
		e.announce("warning", "TOTEM", "Process pause detected for %s, flushing membership messages.", n.Why)
	case "member_lacks_messages":
		e.cfg.Log.Warn("a member keeps losing messages; check that node's load, receive errors and network path",
			"node", n.From, "reason", n.Why)
	case "duplicate_node_id", "failed_to_receive", "submit_refused":
		e.cfg.Log.Error("the ring protocol reported an error", "name", n.Name, "node", n.From, "reason", n.Why)
	default:
		e.cfg.Log.Debug("the ring protocol reported an event", "name", n.Name, "from", n.From, "to", n.To, "cause", n.Why)
	}
}
