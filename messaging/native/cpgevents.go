// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// These are the IDs of libcpg's events.
const (
	changeEvent   = 4
	messageEvent  = 5
	ringEvent     = 13
	fragmentEvent = 17
)

const (
	// maxBody is the size above which the library expects a body in fragments.
	maxBody = maxMessage - 1024
	// batchBytes is roughly the amount that is announced to the client with one system call.
	batchBytes = 256 << 10
)

// An address is a member of a group, and the reason for which it has joined or left.
type address struct {
	node   messaging.NodeID
	pid    uint32
	reason messaging.Reason
}

func compareAddresses(a, b address) int {
	return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.pid, b.pid))
}

// setAddresses stores addresses, which take 24 bytes each.
func setAddresses(m qb.Message, offset int, list []address) qb.Message {
	for i, a := range list {
		m.Set32(offset+24*i, uint32(a.node)).Set32(offset+24*i+8, a.pid).Set32(offset+24*i+16, uint32(a.reason))
	}
	return m
}

// An eventWriter translates a session's events for its client.
type eventWriter struct {
	*cpgClient
	name    string                        // the group's name
	members map[messaging.MemberID]uint32 // the process IDs of the members that the client knows
	header  qb.Message                    // the header of a message event, which is reused
}

func (g *cpgClient) sendEvents(ctx context.Context) error {
	w := &eventWriter{cpgClient: g, members: map[messaging.MemberID]uint32{}}
	var turn qb.Turn
	for {
		events, err := g.session.Next(ctx, batchBytes)
		if errors.Is(err, messaging.ErrClosed) {
			return nil // the client has finalized the connection, or the daemon is stopping
		}
		for i := 0; i < len(events) && err == nil; i++ {
			err = w.write(ctx, events[i])
		}
		if err == nil {
			err = g.Flush(ctx)
		}
		if errors.Is(err, qb.ErrClosed) {
			return g.discardEvents(ctx)
		}
		if err != nil {
			return err
		}
		turn.Yield()
	}
}

// discardEvents drops the events of a client that has disconnected, so that they do not delay its last messages. They
// cannot be translated any more, because the writer has missed some of them, perhaps even the client's own join.
func (g *cpgClient) discardEvents(ctx context.Context) error {
	for {
		if _, err := g.session.Next(ctx, batchBytes); errors.Is(err, messaging.ErrClosed) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (w *eventWriter) write(ctx context.Context, event messaging.Event) error {
	switch ev := event.(type) {
	case *messaging.Message:
		return w.writeMessage(ctx, ev)
	case *engine.GroupChange:
		return w.writeChanges(ctx, ev)
	case *engine.RingChange:
		return w.writeRing(ctx, ev)
	case *engine.Departure:
		w.memberships.mu.Lock()
		self := w.self
		w.forgetLocked()
		w.memberships.mu.Unlock()
		defer clear(w.members)
		return w.writeChange(ctx, []messaging.MemberChange{{Member: self, Reason: messaging.ReasonLeave}}, nil, nil)
	}
	return nil
}

func (w *eventWriter) writeMessage(ctx context.Context, m *messaging.Message) error {
	node, pid, total := uint32(m.From.Node), w.members[m.From], uint32(len(m.Body))
	if total <= maxBody {
		return w.Queue(ctx, w.header.Set32(8, uint32(len(w.header))+total).Set32(160, total).Set32(168, node).Set32(176, pid), m.Body)
	}
	kind := uint32(firstFragment)
	for rest := m.Body; len(rest) > 0; kind = middleFragment {
		part := rest[:min(len(rest), maxBody)]
		if rest = rest[len(part):]; len(rest) == 0 {
			kind = lastFragment
		}
		header := setGroupName(qb.NewMessage(fragmentEvent, 200, uint32(ok)), 24, w.name).Set32(8, uint32(200+len(part)))
		header.Set32(160, total).Set32(168, uint32(len(part))).Set32(176, node).Set32(184, pid).Set32(192, kind)
		if err := w.Queue(ctx, header, part); err != nil {
			return err
		}
	}
	return nil
}

func (w *eventWriter) writeRing(ctx context.Context, r *engine.RingChange) error {
	m := setRing(qb.NewMessage(ringEvent, 48+4*len(r.Members), uint32(ok)), 24, r.Ring).Set32(40, uint32(len(r.Members)))
	return w.Queue(ctx, setNodes(m, 44, r.Members))
}

// writeChanges splits a change into up to three events: for the lost nodes, for the other departures, and for the
// arrivals. DLM compares the lists of members, so it would not fence a node that leaves and returns in one event.
func (w *eventWriter) writeChanges(ctx context.Context, c *engine.GroupChange) error {
	pids := map[messaging.MemberID]uint32{}
	for i, id := range c.Members {
		pids[id] = c.PIDs[i]
	}
	if len(w.members) == 0 {
		return w.writeOwnJoin(ctx, c, pids)
	}
	var lost, departed []messaging.MemberChange
	for _, m := range c.Left {
		if m.Reason == messaging.ReasonNodeDown {
			lost = append(lost, m)
		} else {
			departed = append(departed, m)
		}
	}
	for _, step := range [][2][]messaging.MemberChange{{lost, nil}, {departed, nil}, {nil, c.Joined}} {
		if len(step[0])+len(step[1]) == 0 {
			continue
		}
		if err := w.writeChange(ctx, step[0], step[1], pids); err != nil {
			return err
		}
	}
	return nil
}

// writeOwnJoin writes the first change of a membership. It leaves out any departures, which concern members that the
// client has never seen.
func (w *eventWriter) writeOwnJoin(ctx context.Context, c *engine.GroupChange, pids map[messaging.MemberID]uint32) error {
	w.memberships.mu.Lock()
	if w.state == joining {
		w.state = joined
	}
	wantsRing := w.wantsRing
	w.name = w.group
	w.memberships.mu.Unlock()
	w.header = setGroupName(qb.NewMessage(messageEvent, 184, uint32(ok)), 24, w.name)
	maps.Copy(w.members, pids)
	if err := w.writeChange(ctx, nil, c.Joined, pids); err != nil || !wantsRing {
		return err
	}
	return w.writeRing(ctx, c.Current)
}

// writeChange applies a change to the members that the client knows, and writes it as one event.
func (w *eventWriter) writeChange(ctx context.Context, left, joined []messaging.MemberChange, pids map[messaging.MemberID]uint32) error {
	var members, gone, added []address
	for _, c := range left {
		gone = append(gone, address{c.Member.Node, w.members[c.Member], c.Reason})
		delete(w.members, c.Member)
	}
	for _, c := range joined {
		added = append(added, address{c.Member.Node, pids[c.Member], c.Reason})
		w.members[c.Member] = pids[c.Member]
	}
	for id, pid := range w.members {
		members = append(members, address{node: id.Node, pid: pid})
	}
	if len(members) > maxListed {
		return fmt.Errorf("native: the group %q has more than %d members, which libcpg cannot handle", w.name, maxListed)
	}
	for _, list := range [][]address{members, gone, added} {
		slices.SortFunc(list, compareAddresses)
	}
	all := slices.Concat(members, gone, added)
	m := setGroupName(qb.NewMessage(changeEvent, 184+24*len(all), uint32(ok)), 24, w.name)
	m.Set32(160, uint32(len(members))).Set32(168, uint32(len(added))).Set32(176, uint32(len(gone)))
	return w.Queue(ctx, setAddresses(m, 184, all))
}
