// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/engine"
)

const (
	multicastRequest = 2  // the only request that has no response
	multicastBody    = 40 // the offset of the body in that request
	// wantsInitialRing is a flag of a join. It asks for a ring event right after the client's own join.
	wantsInitialRing = 1
)

// These are the kinds of fragment. The library splits a body that does not fit into one request or event.
const (
	firstFragment  = 1
	middleFragment = 2
	lastFragment   = 3
)

// A groupState says how far a connection is in its group.
type groupState int

const (
	unjoined groupState = iota
	joining
	joined
	leaving
)

// A membership identifies a process in a group, as the library's users see it.
type membership struct {
	group string
	pid   uint32
}

// A cpgClient is a connection of libcpg.
type cpgClient struct {
	*client
	session *engine.Session

	// These fields belong to the request loop.
	fragments  []byte // the body that is being collected, or nil
	iterations map[uint64][]groupMember
	buffers    map[uint64]zeroCopyBuffer
	lastHandle uint64

	// The event loop advances the state, so the remaining fields are guarded by server.memberships.mu.
	state groupState
	membership
	self      messaging.MemberID
	wantsRing bool // the initial ring event is still to be sent
}

// memberships ensures that a process is in a group only once, because members are identified by node and process ID.
type memberships struct {
	mu      sync.Mutex
	holders map[membership]*cpgClient // guarded by mu
}

func serveCPG(ctx context.Context, c *client) error {
	session, err := c.bus.OpenSession(ctx)
	if err != nil {
		return err
	}
	g := &cpgClient{client: c, session: session, iterations: map[uint64][]groupMember{}, buffers: map[uint64]zeroCopyBuffer{}}
	defer g.closeBuffers()
	defer g.endSession()
	loops, ctx := errgroup.WithContext(ctx)
	loops.Go(func() error { return g.serveRequests(ctx) })
	loops.Go(func() error { return g.sendEvents(ctx) })
	return loops.Wait()
}

func (g *cpgClient) serveRequests(ctx context.Context) error {
	calls := map[uint32]call{
		0:  {size: 164, response: 0, run: g.join},
		1:  {size: 156, response: 1, run: g.leave},
		3:  {size: 152, response: 3, answerSize: 9248, run: g.listMembers},
		4:  {response: 7, answerSize: 32, run: g.localNode},
		5:  {size: 156, response: 9, answerSize: 32, run: g.startIteration},
		6:  {size: 24, response: 10, answerSize: 168, run: g.continueIteration},
		7:  {size: 24, response: 11, run: g.endIteration},
		8:  {response: 12, run: g.finalize},
		9:  {size: 152, response: 0, run: g.openBuffer},
		10: {size: 32, response: 0, run: g.closeBuffer},
		11: {size: 24, response: 2, run: g.sendBuffer},
		12: {size: 56, response: 18, run: g.sendFragment},
	}
	for {
		request, err := g.Next(ctx)
		switch {
		case err != nil:
		case request.ID() == multicastRequest:
			err = g.sendPlain(ctx, request)
		default:
			err = g.answer(ctx, calls, request)
		}
		if err != nil {
			return err
		}
	}
}

// groupName reads a group's name, which takes 136 bytes. Most programs count a final zero byte as part of the name. It
// must be kept, because it alone sets Pacemaker's groups "cib" and "crmd" apart from ours.
func groupName(m qb.Message, offset int) (string, code) {
	length := m.Uint32(offset)
	if length > cpg.MaxName {
		return "", errNameTooLong
	}
	return string(m.Bytes(offset+8, int(length))), ok
}

func setGroupName(m qb.Message, offset int, name string) qb.Message {
	copy(m[offset+8:offset+8+cpg.MaxName], name)
	return m.Set32(offset, uint32(len(name)))
}

func (g *cpgClient) join(_ context.Context, request, _ qb.Message) code {
	name, result := groupName(request, 16)
	if result != ok {
		return result
	}
	if messaging.IsReservedGroup(name) && !g.isAdmin() {
		return errAccess
	}
	// Use the process ID that the library sends. Programs compare it with getpid, which differs from the socket's
	// credentials after a fork or in another namespace.
	wanted := membership{name, request.Uint32(152)}
	g.memberships.mu.Lock()
	defer g.memberships.mu.Unlock()
	switch holder := g.memberships.holders[wanted]; {
	case g.state == leaving:
		return errBusy // the library repeats the request
	case g.state != unjoined:
		return errExist
	case holder != nil && (holder.state == leaving || holder.isGone()):
		return errTryAgain
	case holder != nil:
		return errExist
	}
	self, err := g.session.Join(name, wanted.pid)
	if err != nil {
		return codeOf(err)
	}
	g.state, g.membership, g.self, g.wantsRing = joining, wanted, self, request.Uint32(160)&wantsInitialRing != 0
	g.memberships.holders[wanted] = g
	return ok
}

func (g *cpgClient) isGone() bool {
	select {
	case <-g.Gone():
		return true
	default:
		return false
	}
}

func (g *cpgClient) leave(context.Context, qb.Message, qb.Message) code {
	g.memberships.mu.Lock()
	defer g.memberships.mu.Unlock()
	switch g.state {
	case joining:
		return errBusy // the library repeats the request
	case joined:
		g.state = leaving
		return codeOf(g.session.Leave())
	default:
		return errNotExist
	}
}

// finalize ends the membership before it answers, so that the process can join the group again at once.
func (g *cpgClient) finalize(context.Context, qb.Message, qb.Message) code {
	g.endSession()
	return ok
}

func (g *cpgClient) endSession() {
	g.session.Close()
	g.memberships.mu.Lock()
	defer g.memberships.mu.Unlock()
	g.forgetLocked()
}

func (g *cpgClient) forgetLocked() {
	if g.state != unjoined {
		delete(g.memberships.holders, g.membership)
		g.state = unjoined
	}
}

func (g *cpgClient) localNode(_ context.Context, _, response qb.Message) code {
	response.Set32(24, uint32(g.Engine.View().Self))
	return ok
}

// multicast sends a body to the group. It waits while the ring is busy, and the client's requests then pile up until
// the library reports that it should try again.
func (g *cpgClient) multicast(ctx context.Context, body []byte) code {
	g.memberships.mu.Lock()
	state := g.state
	g.memberships.mu.Unlock()
	if state != joining && state != joined {
		return errNotExist
	}
	return codeOf(g.session.Multicast(ctx, body))
}

// sendPlain handles the request that has no response. As in corosync, it drops the message of a client that is not in
// a group. Any other failure ends the connection, because the client could not learn of it otherwise.
func (g *cpgClient) sendPlain(ctx context.Context, request qb.Message) error {
	body := request.Bytes(multicastBody, int(request.Uint32(32)))
	if body == nil {
		return errors.New("native: a multicast is shorter than it claims")
	}
	if result := g.multicast(ctx, body); result != ok && result != errNotExist {
		return messaging.ErrClosed
	}
	return nil
}

// sendFragment collects the fragments of a body, and sends them as one message. Unlike in corosync, a change of the
// group therefore never interrupts a large message.
func (g *cpgClient) sendFragment(ctx context.Context, request, _ qb.Message) code {
	total, kind := int(request.Uint32(32)), request.Uint32(48)
	part := request.Bytes(56, int(request.Uint32(40)))
	body := g.fragments
	g.fragments = nil
	if kind == firstFragment {
		body = []byte{}
	}
	switch {
	case total > messaging.MaxMessage:
		return errTooBig
	case part == nil || body == nil || kind < firstFragment || kind > lastFragment || len(body)+len(part) > total:
		return errInvalidParam
	}
	body = append(body, part...)
	switch {
	case kind != lastFragment:
		g.fragments = body
		return ok
	case len(body) != total:
		return errInvalidParam
	}
	return g.multicast(ctx, body)
}
