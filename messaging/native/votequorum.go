// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

// These are the IDs of libvotequorum's events.
const (
	votersEvent        = 3
	expectedVotesEvent = 4
	voterListEvent     = 5
)

// These are the states of a node.
const (
	nodeIsMember = 1
	nodeIsDead   = 2
)

// deviceNameRoom is the room for the name of a quorum device.
const deviceNameRoom = 255

// viewFlags maps the flags of a quorum view to libvotequorum's bits.
var viewFlags = map[string]uint32{
	"2Node": 1, "Quorate": 2, "WaitForAll": 4, "LastManStanding": 8, "AutoTieBreaker": 16, "AllowDownscale": 32,
}

// deviceFlags maps a node's device flags to libvotequorum's bits.
var deviceFlags = map[quorum.Flags]uint32{
	quorum.FlagDeviceRegistered: 64, quorum.FlagDeviceAlive: 128, quorum.FlagDeviceCast: 256, quorum.FlagDeviceMasterWins: 512,
}

// A votesClient is a connection of libvotequorum.
type votesClient struct {
	*client
	tracking tracker
}

func serveVotequorum(ctx context.Context, c *client) error {
	v := &votesClient{client: c}
	defer v.tracking.stop()
	// The quorum device is part of the daemon, so no client may register, rename or poll one.
	return c.serveCalls(ctx, map[uint32]call{
		0: {size: 20, response: 1, answerSize: 320, run: v.getInfo},
		1: {size: 20, needsAdmin: true, run: v.setExpected},
		2: {size: 24, needsAdmin: true, run: v.setVotes},
		3: {size: 28, run: v.startTracking},
		4: {run: v.stopTracking},
		5: {run: unsupported},
		6: {size: 16 + deviceNameRoom, needsAdmin: true, run: v.unregisterDevice},
		7: {run: unsupported},
		8: {run: unsupported},
		9: {run: unsupported},
	})
}

func stateOf(view messaging.QuorumView, node messaging.NodeID) uint32 {
	if slices.Contains(membersOf(view), node) {
		return nodeIsMember
	}
	return nodeIsDead
}

// getInfo is also the heartbeat of sbd, so it must not answer while the engine is stuck.
func (v *votesClient) getInfo(ctx context.Context, request, response qb.Message) code {
	count, err := v.bus.Votes(ctx)
	if err != nil {
		return codeOf(err)
	}
	node, view := v.nodeAt(request, 16), count.View
	voter, isKnown := count.Voters[node]
	if !isKnown {
		return errNotExist
	}
	var flags uint32
	for _, name := range view.Flags {
		flags |= viewFlags[name]
	}
	for f, bit := range deviceFlags {
		flags |= bit * flag(voter.Flags&f != 0)
	}
	for i, field := range []uint32{
		uint32(node), stateOf(view, node), voter.Votes, voter.Expected, count.HighestExpected,
		view.TotalVotes, view.Quorum, flags, view.DeviceVotes,
	} {
		response.Set32(24+4*i, field)
	}
	response.SetText(60, deviceNameRoom, count.DeviceName)
	return ok
}

func (v *votesClient) setExpected(ctx context.Context, request, _ qb.Message) code {
	return codeOf(v.bus.SetExpectedVotes(ctx, request.Uint32(16)))
}

func (v *votesClient) setVotes(ctx context.Context, request, _ qb.Message) code {
	node := messaging.NodeID(request.Uint32(20))
	if node == 0 {
		// In this call, 0 stands for the quorum device, whose votes come only from corosync.conf. Without a device,
		// corosync accepts the call and nothing changes.
		if v.Engine.View().DeviceVotes > 0 {
			return errNotSupported
		}
		return ok
	}
	err := v.bus.SetVotes(ctx, node, request.Uint32(16))
	if errors.Is(err, messaging.ErrNoNode) {
		return errNameNotFound
	}
	return codeOf(err)
}

func (v *votesClient) unregisterDevice(ctx context.Context, request, _ qb.Message) code {
	count, err := v.bus.Votes(ctx)
	switch {
	case err != nil:
		return codeOf(err)
	case count.DeviceName == "":
		return errNotExist
	case count.DeviceName != request.Text(16, deviceNameRoom):
		return errInvalidParam
	}
	return codeOf(v.bus.UnregisterDevice(ctx))
}

func (v *votesClient) startTracking(ctx context.Context, request, _ qb.Message) code {
	if v.tracking.isRunning() {
		return errExist
	}
	view, feed, err := v.bus.FeedViews(ctx)
	if err != nil {
		return codeOf(err)
	}
	count, err := v.bus.Votes(ctx)
	sender := &voteSender{client: v.client, cookie: request.Uint64(16), known: map[messaging.NodeID]bool{}}
	for id := range count.Voters {
		sender.known[id] = true
	}
	flags := request.Uint32(24)
	if err == nil && flags&(trackCurrent|trackChanges) != 0 {
		err = sender.sendChange(ctx, messaging.QuorumView{ExpectedVotes: view.ExpectedVotes}, view)
	}
	if err != nil || flags&(trackChanges|trackChangesOnly) == 0 {
		feed.Close()
		return codeOf(err)
	}
	v.tracking.start(ctx, v.client, func(ctx context.Context) error {
		defer feed.Close()
		for {
			next, err := feed.Next(ctx)
			if err == nil {
				err = sender.sendChange(ctx, view, next)
			}
			if err != nil {
				return err
			}
			view = next
		}
	})
	return ok
}

func (v *votesClient) stopTracking(context.Context, qb.Message, qb.Message) code {
	if !v.tracking.isRunning() {
		return errNotExist
	}
	v.tracking.stop()
	return ok
}

// A voteSender turns quorum views into libvotequorum's events.
type voteSender struct {
	*client
	cookie uint64                    // the client's own number, which each event repeats
	known  map[messaging.NodeID]bool // the nodes that have been members
}

func (s *voteSender) sendChange(ctx context.Context, old, view messaging.QuorumView) error {
	var events []qb.Message
	members := membersOf(view)
	for _, id := range members {
		s.known[id] = true
	}
	if view.Ring != old.Ring {
		m := setRing(qb.NewMessage(voterListEvent, 56+4*len(members), uint32(ok)).Set64(24, s.cookie), 32, view.Ring)
		events = append(events, setNodes(m.Set32(48, uint32(len(members))), 56, members))
	}
	if view.ExpectedVotes != old.ExpectedVotes {
		events = append(events, qb.NewMessage(expectedVotesEvent, 40, uint32(ok)).Set64(24, s.cookie).Set32(32, view.ExpectedVotes))
	}
	if view.Ring != old.Ring || view.Quorate != old.Quorate {
		events = append(events, s.describeVoters(view))
	}
	for _, m := range events {
		if err := s.Send(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// describeVoters lists the state of each known node. A quorum device comes last, as node 0.
func (s *voteSender) describeVoters(view messaging.QuorumView) qb.Message {
	var pairs []uint32
	for _, id := range slices.Sorted(maps.Keys(s.known)) {
		pairs = append(pairs, uint32(id), stateOf(view, id))
	}
	if slices.Contains(view.Flags, "Qdevice") {
		pairs = append(pairs, 0, 0) // the device has no state, as in corosync
	}
	m := qb.NewMessage(votersEvent, 48+4*len(pairs), uint32(ok)).Set32(24, flag(view.Quorate)).Set64(32, s.cookie)
	for i, n := range pairs {
		m.Set32(48+4*i, n)
	}
	return m.Set32(40, uint32(len(pairs)/2))
}
