// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
)

// These are the IDs of libquorum's events.
const (
	quorumEventV0 = 3
	quorumEventV1 = 6
	nodeListEvent = 7
)

// A quorumClient is a connection of libquorum.
type quorumClient struct {
	*client
	model    uint32 // 0 or 1; model 1 has full ring IDs and node list events
	tracking tracker
}

func serveQuorum(ctx context.Context, c *client) error {
	q := &quorumClient{client: c}
	defer q.tracking.stop()
	return c.serveCalls(ctx, map[uint32]call{
		0: {response: 0, answerSize: 32, run: q.getQuorate},
		1: {size: 20, response: 1, run: q.startTracking},
		2: {response: 2, run: q.stopTracking},
		3: {response: 4, answerSize: 32, run: q.getType},
		4: {size: 20, response: 5, answerSize: 32, run: q.setModel},
	})
}

func (q *quorumClient) getQuorate(_ context.Context, _, response qb.Message) code {
	response.Set32(24, flag(q.Engine.View().Quorate))
	return ok
}

// getType reports whether a quorum provider is configured.
func (q *quorumClient) getType(ctx context.Context, _, response qb.Message) code {
	const key = "quorum.provider"
	entries, err := q.bus.Cmap(ctx, key)
	response.Set32(24, flag(slices.ContainsFunc(entries, func(e messaging.CmapEntry) bool { return e.Key == key })))
	return codeOf(err)
}

func (q *quorumClient) setModel(ctx context.Context, request, response qb.Message) code {
	model := request.Uint32(16)
	if model > 1 || q.tracking.isRunning() {
		return errInvalidParam
	}
	q.model = model
	return q.getType(ctx, request, response)
}

func (q *quorumClient) startTracking(ctx context.Context, request, _ qb.Message) code {
	if q.tracking.isRunning() {
		return errExist
	}
	view, feed, err := q.bus.FeedViews(ctx)
	if err != nil {
		return codeOf(err)
	}
	flags := request.Uint32(16)
	// Send the current state before the response, so that the client can dispatch it at once.
	if flags&(trackCurrent|trackChanges) != 0 {
		err = q.sendView(ctx, view, view, true)
	}
	if err != nil || flags&(trackChanges|trackChangesOnly) == 0 {
		feed.Close()
		return codeOf(err)
	}
	q.tracking.start(ctx, q.client, func(ctx context.Context) error {
		defer feed.Close()
		for {
			next, err := feed.Next(ctx)
			// DLM waits for an event with the sequence number of each ring, even if the members are the same.
			if isNew := next.Ring != view.Ring; err == nil && (isNew || next.Quorate != view.Quorate) {
				err = q.sendView(ctx, view, next, isNew)
				view = next
			}
			if err != nil {
				return err
			}
		}
	})
	return ok
}

func (q *quorumClient) stopTracking(context.Context, qb.Message, qb.Message) code {
	q.tracking.stop()
	return ok
}

// sendView sends the events for a change from one view to the next.
func (q *quorumClient) sendView(ctx context.Context, old, v messaging.QuorumView, withNodeList bool) error {
	members := membersOf(v)
	if q.model == 0 {
		m := qb.NewMessage(quorumEventV0, 48+4*len(members), uint32(ok)).Set32(24, flag(v.Quorate)).Set64(32, v.Ring.Seq)
		return q.Send(ctx, setNodes(m.Set32(40, uint32(len(members))), 44, members))
	}
	if withNodeList {
		joined, left := absentFrom(old, v), absentFrom(v, old)
		all := slices.Concat(members, joined, left)
		m := setRing(qb.NewMessage(nodeListEvent, 64+4*len(all), uint32(ok)), 24, v.Ring)
		m.Set32(40, uint32(len(members))).Set32(48, uint32(len(joined))).Set32(56, uint32(len(left)))
		if err := q.Queue(ctx, setNodes(m, 60, all)); err != nil {
			return err
		}
	}
	m := setRing(qb.NewMessage(quorumEventV1, 56+4*len(members), uint32(ok)).Set32(24, flag(v.Quorate)), 32, v.Ring)
	return q.Send(ctx, setNodes(m.Set32(48, uint32(len(members))), 52, members))
}

// absentFrom returns the members of the view "of" that are not members of the view v. A node that left and came back
// between the two views counts as absent from both.
func absentFrom(v, of messaging.QuorumView) []messaging.NodeID {
	var ids []messaging.NodeID
	for _, n := range of.Nodes {
		stayed := func(m messaging.Node) bool { return m.ID == n.ID && m.Member && m.JoinedRing == n.JoinedRing }
		if n.Member && !slices.ContainsFunc(v.Nodes, stayed) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}
