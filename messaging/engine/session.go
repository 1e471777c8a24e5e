// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/semaphore"

	"github.com/quorate/quorate/messaging"
)

// A Session is a client that is in at most one process group at a time, like a handle of corosync's libcpg. It differs
// from a [messaging.Group] in three ways: it learns of every new ring, its changes carry process IDs, and it receives
// the group's events up to and including its own departure.
//
// Its events are [*messaging.Message], [*GroupChange], [*RingChange] and [*Departure]. One goroutine may call Next while
// another calls the other methods.
type Session struct {
	bus    *Bus
	queue  *eventQueue
	member *member // the last membership, or nil; set under the engine's lock, by the goroutine that calls Join
}

// A GroupChange is a change of a session's group.
type GroupChange struct {
	*messaging.ConfigChange
	PIDs    []uint32    // the process IDs of Members, in the same order
	Current *RingChange // the last ring that has synchronized
}

// A RingChange reports that a new ring has synchronized. It follows the changes that the ring has made to the groups,
// and precedes the ring's messages.
type RingChange struct {
	messaging.Event // always nil
	Ring            messaging.RingID
	Members         []messaging.NodeID
}

// A Departure is the last event of a membership that [Session.Leave] has ended.
type Departure struct {
	messaging.Event // always nil
}

// OpenSession opens a session, which the caller must close.
func (b *Bus) OpenSession(ctx context.Context) (*Session, error) {
	s := &Session{bus: b, queue: newEventQueue()}
	s.queue.isPatient = true
	if err := b.e.call(ctx, func() { b.e.sessions[s] = true }); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close ends the session. The other members of its group see that its process is down. Nothing that the engine is asked
// to do afterward can overtake that.
func (s *Session) Close() {
	e := s.bus.e
	_ = e.call(context.Background(), func() { e.closeSession(s) }) // a stopped engine has no sessions
}

func (e *Engine) closeSession(s *Session) {
	delete(e.sessions, s)
	s.queue.end(messaging.ErrClosed)
	if s.member != nil {
		e.dropMember(s.member, messaging.ReasonProcDown)
	}
}

// Join asks to join a group under the given process ID. It fails with [messaging.ErrAgain] until the previous membership
// has ended.
func (s *Session) Join(group string, pid uint32) (messaging.MemberID, error) {
	e := s.bus.e
	m := &member{
		e: e, bus: s.bus, session: s, pid: pid, group: group, flow: flowOf(group), queue: s.queue,
		backlog: semaphore.NewWeighted(maxMemberBacklog), procname: procname(s.bus.pid),
	}
	var failed error
	err := e.call(context.Background(), func() {
		switch {
		case !e.sessions[s]:
			failed = messaging.ErrClosed
		case s.member != nil && !s.member.left:
			failed = messaging.ErrAgain
		default:
			if failed = e.addMember(m); failed == nil {
				s.member = m
			}
		}
	})
	if err := errors.Join(err, failed); err != nil {
		return messaging.MemberID{}, fmt.Errorf("join group %q: %w", group, err)
	}
	return m.Self(), nil
}

// Multicast sends a message to the session's group, as [messaging.Group] does. The message is dropped if the session
// has asked to leave.
func (s *Session) Multicast(ctx context.Context, body []byte) error {
	if s.member == nil {
		return fmt.Errorf("%w: the session has not joined a group", messaging.ErrInvalid)
	}
	s.pace()
	return s.member.Multicast(ctx, body)
}

// pace lets the session's reader catch up before the session sends more. A program with one thread does not read while it
// sends, so pace waits only once for each batch that the reader takes, and only briefly.
func (s *Session) pace() {
	taken := s.queue.nextRead()
	if taken == nil {
		return
	}
	timeout := s.bus.e.cfg.Clock.NewTimer(paceTimeout)
	defer timeout.Stop()
	for ; taken != nil; taken = s.queue.nextRead() {
		select {
		case <-taken:
		case <-timeout.C():
			return
		}
	}
}

// Leave asks to leave the group. Events keep arriving until the [Departure].
func (s *Session) Leave() error {
	e := s.bus.e
	return e.call(context.Background(), func() {
		if m := s.member; m != nil && !m.left && !m.leaving {
			m.leaving = true
			e.leavers = append(e.leavers, m)
			e.submit(submission{body: e.groups.Leave(m.id, messaging.ReasonLeave), from: m})
		}
	})
}

// Next waits for events, and returns about as many as fit into the given number of bytes.
func (s *Session) Next(ctx context.Context, size int) ([]messaging.Event, error) {
	return s.bus.e.nextBatch(ctx, s.queue, maxQueuedEvents, size)
}

// describeChange adds the details that a session needs to a change of its group.
func (e *Engine) describeChange(c *messaging.ConfigChange) *GroupChange {
	change := &GroupChange{ConfigChange: c, Current: &RingChange{Ring: e.countedRing, Members: e.countedSet}}
	for _, id := range c.Members {
		pid, _ := e.groups.PID(id)
		change.PIDs = append(change.PIDs, pid)
	}
	return change
}

// completeDepartures ends the memberships whose request to leave has been delivered.
func (e *Engine) completeDepartures() {
	e.leavers = slices.DeleteFunc(e.leavers, func(m *member) bool {
		if _, isMember := e.groups.PID(m.Self()); isMember || !m.admitted {
			return m.left
		}
		if !m.left {
			e.removeMember(m)
			e.pushToSession(m.session, &Departure{})
		}
		return true
	})
}

// announceRing tells all sessions that the ring has synchronized, whether or not their groups have changed.
func (e *Engine) announceRing() {
	change := &RingChange{Ring: e.countedRing, Members: e.countedSet}
	for s := range e.sessions {
		e.pushToSession(s, change)
	}
}

func (e *Engine) pushToSession(s *Session, ev messaging.Event) {
	if !e.push(s.queue, ev) {
		e.closeSession(s)
	}
}
