// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/internal/msgpack"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// These are the message kinds. A node answers a request of an unknown kind with an error.
const (
	kindAnswer  = "answer"
	kindList    = "list"
	kindRead    = "read"
	kindCheck   = "check"
	kindInspect = "inspect"
)

const rejoinPause = 500 * time.Millisecond

// A message is a request or an answer. Its field names are part of the wire protocol.
type message struct {
	Kind, ID string
	Node     string // in a read request, the node that has the input; in an answer, the sender
	Name     string // the name of a saved input or a fence device

	Failure string
	Inputs  map[string]int64 // the time at which each input was saved, in Unix nanoseconds
	Data    []byte
	Tried   bool
	Took    time.Duration
	Machine *machine.Report `codec:",omitempty"`

	received time.Time // when the answer arrived; this field is not sent
}

type pendingRequest struct {
	awaited []messaging.MemberID
	answers []message
	done    chan struct{}
}

// Run keeps this node in the process group and answers requests until ctx is done.
func (k *Keeper) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := k.joinAndServe(ctx); ctx.Err() == nil {
			k.cfg.Log.Debug("this node is not in the process group that serves history requests; retrying", "error", err)
		}
		t := k.cfg.Clock.NewTimer(rejoinPause)
		select {
		case <-ctx.Done():
		case <-t.C():
		}
		t.Stop()
	}
}

func (k *Keeper) joinAndServe(ctx context.Context) error {
	st, err := k.cfg.Bus.Status(ctx)
	if err != nil {
		return err
	}
	host, _ := os.Hostname() // the controller also falls back to the host name if the ring has no node name
	self := cmp.Or(st.Name, host)
	g, err := k.cfg.Bus.Join(ctx, messaging.GroupRecords)
	if err != nil {
		return err
	}
	var workers errgroup.Group
	workers.SetLimit(4 * maxConcurrent)
	defer func() {
		k.setMembers(nil, nil)
		_ = g.Leave(ctx)   // if this fails, the node has already left, or will leave when the connection closes
		_ = workers.Wait() // if an answer could not be sent, the requester times out
	}()
	for {
		ev, err := g.Next(ctx)
		if err != nil {
			return err
		}
		switch ev := ev.(type) {
		case *messaging.ConfigChange:
			k.setMembers(g, ev.Members)
		case *messaging.Message:
			var m message
			switch {
			case msgpack.Decode(ev.Body, &m) != nil:
			case m.Kind == kindAnswer:
				k.onAnswer(ev.From, m)
			default:
				workers.TryGo(func() error { return send(ctx, g, k.computeAnswer(ctx, self, m)) })
			}
		}
	}
}

func send(ctx context.Context, g messaging.Group, m message) error {
	var body []byte
	if err := codec.NewEncoderBytes(&body, &codec.MsgpackHandle{WriteExt: true}).Encode(m); err != nil {
		return err
	}
	return g.Multicast(ctx, body)
}

func (k *Keeper) setMembers(g messaging.Group, members []messaging.MemberID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.group, k.members = g, members
	for id := range k.open {
		k.stopAwaitingLocked(id, func(m messaging.MemberID) bool { return !slices.Contains(members, m) })
	}
}

func (k *Keeper) onAnswer(from messaging.MemberID, m message) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if q := k.open[m.ID]; q != nil && slices.Contains(q.awaited, from) {
		m.received = k.cfg.Clock.Wall()
		q.answers = append(q.answers, m)
		k.stopAwaitingLocked(m.ID, func(m messaging.MemberID) bool { return m == from })
	}
}

// stopAwaitingLocked removes group members from the list of members that still have to answer the request with the
// given ID. The callback selects the members to remove. When the list becomes empty, the request is complete.
func (k *Keeper) stopAwaitingLocked(id string, who func(messaging.MemberID) bool) {
	q := k.open[id]
	if q.awaited = slices.DeleteFunc(q.awaited, who); len(q.awaited) == 0 {
		delete(k.open, id)
		close(q.done)
	}
}

// queryMembers sends a request to all members and returns the answers that arrive in time,
// sorted by node.
func (k *Keeper) queryMembers(ctx context.Context, m message, limit time.Duration) ([]message, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	m.ID = rand.Text()
	k.mu.Lock()
	g, q := k.group, &pendingRequest{awaited: slices.Clone(k.members), done: make(chan struct{})}
	k.open[m.ID] = q
	k.mu.Unlock()
	err := fmt.Errorf("%w: this node is not in the ring", crmd.ErrClosed)
	if g != nil {
		err = send(ctx, g, m)
	}
	if err == nil {
		select {
		case <-q.done:
		case <-ctx.Done():
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.open, m.ID)
	if len(q.answers) == 0 {
		return nil, cmp.Or(err, ctx.Err(), crmd.ErrClosed)
	}
	slices.SortFunc(q.answers, func(a, b message) int { return status.CompareNames(a.Node, b.Node) })
	return q.answers, nil
}
