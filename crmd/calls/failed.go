// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This file handles [step.FenceFailed], the request of a lock manager that has lost a peer. The lock manager replays the
// peer's journal as soon as the call succeeds, and does not repeat a call that has failed. The call therefore succeeds only
// on a confirmed fencing of the failed incarnation, and keeps waiting for one until its timeout.
//
// The cluster normally fences the same node for its own reasons. The call waits for that fencing, and requests its own
// only if there is none. The evidence consists of node records and ring numbers. Neither the fencing history nor the wall
// clock has any part in it.

const (
	timerFailures = "failed nodes"
	// failureCheckInterval is the resolution of the delays below.
	failureCheckInterval = time.Second
	// headStart is how long the cluster gets to begin the fencing of a lost node. Only the cluster's own request applies
	// priority-fencing-delay.
	headStart = 5 * time.Second
	// rejoinGrace is how long the lock manager of a returning node gets to rejoin, which makes the caller hang up.
	rejoinGrace = time.Minute
	// A call requests at most maxAttempts fencings. The pause after a failed one grows by attemptPause.
	maxAttempts  = 3
	attemptPause = 10 * time.Second
)

// A failedCall is a [step.FenceFailed] call that is waiting.
type failedCall struct {
	step.FenceFailed
	began time.Duration
	// isCurrent is set once this controller has caught up with the ring that the caller has seen.
	isCurrent bool
	boot      string        // the boot ID of the failed incarnation or a later one, or "" if it is unknown
	ableSince time.Duration // since when this node has had quorum and a DC
	attempts  int
	isAsking  bool          // a fencing request of this call is in progress
	retryAt   time.Duration // when the next request may be sent
	failure   error         // why the last request has failed
	confirmed bool          // a fencing has succeeded that answers this call
}

// A fencedBoot tracks what has become of a node since its last confirmed fencing.
type fencedBoot struct {
	report string // the ID of the fencing operation
	boot   string // the boot ID that the node had reported last
	mayRun bool   // a device has only revoked the machine's access
	joined uint64 // the ring in which the node first returned, or 0
	limit  uint64 // the fencing covers only the failures in earlier rings
	// isStale is set if a later incarnation may have failed as well.
	isStale bool
}

func (b *Book) requestFencingOfFailed(ev step.FenceFailed) error {
	if ev.Action != "off" && ev.Action != "reboot" {
		return fmt.Errorf("%w: unknown fencing action %q; expected off or reboot", crmd.ErrInvalid, ev.Action)
	}
	b.failed = append(b.failed, &failedCall{FenceFailed: ev, began: b.Now.Mono, ableSince: b.Now.Mono})
	return nil
}

// observeFencedNodes updates the records of the nodes that have been fenced.
func (b *Book) observeFencedNodes() {
	for _, member := range b.Quorum.Nodes {
		n := b.Peers.Find(member.ID)
		if n == nil {
			continue
		}
		if member.Member {
			b.observePresence(n, member)
		}
		r := b.Record(n)
		f, known := b.lastFencing(n)
		switch {
		case !known:
			continue
		case !b.HaveQuorum || !b.Quorum.Quorate:
			f.isStale = true // The node may have run in another partition.
		case member.Member && f.joined == 0:
			f.joined = member.JoinedRing
		case member.JoinedRing != f.joined, !member.Member && !r.IsDisabled() && !r.Is(nodes.Member):
			f.isStale = true
		}
		b.fenced[n.ID] = f
	}
}

// lastFencing returns the record of a node's last confirmed fencing, which it creates if that fencing is new.
func (b *Book) lastFencing(n *peer.Node) (f fencedBoot, known bool) {
	r := b.Record(n)
	f, known = b.fenced[n.ID]
	if !r.IsDisabled() && !r.IsBackFromFencing() || known && f.report == r.Report().Event.ID {
		return f, known
	}
	report := r.Report()
	limit := b.coverageLimit(n.ID, report.Event)
	if known && report.Event.Joined && f.joined == 0 {
		limit = min(limit, f.limit) // The request has shared the previous operation, so no device has run again.
	}
	f = fencedBoot{report: report.Event.ID, boot: r.LastBoot(), mayRun: report.CutsOff || report.NeedsUnfencing, limit: limit}
	b.fenced[n.ID] = f
	return f, true
}

// joinedRing returns the ring in which a member last joined this node, or 0 if the node is absent.
func (b *Book) joinedRing(id messaging.NodeID) uint64 {
	if i := slices.IndexFunc(b.Quorum.Nodes, func(n messaging.Node) bool { return n.ID == id && n.Member }); i >= 0 {
		return b.Quorum.Nodes[i].JoinedRing
	}
	return 0
}

// isFencedSinceFailure reports whether a confirmed fencing covers the failed incarnation. Either the node is still fenced,
// or it has returned from its fencing after the failure and has been in the ring ever since.
func (b *Book) isFencedSinceFailure(f *failedCall, n *peer.Node) bool {
	r := b.Record(n)
	fenced, known := b.lastFencing(n)
	switch {
	case f.confirmed:
		return true
	case !known, f.FailedIn >= fenced.limit:
		return false
	case r.IsDisabled():
		return true
	case fenced.isStale, fenced.joined <= f.FailedIn:
		return false
	}
	// A controller can tell whether the machine has really been reset.
	return r.Outlived(fenced.boot) || !fenced.mayRun && r.Is(nodes.Booting, nodes.Fenced)
}

// checkFailedCalls answers or advances each [failedCall].
func (b *Book) checkFailedCalls() {
	b.observeFencedNodes()
	for _, f := range slices.Clone(b.failed) {
		if isDone, err := b.advance(f); isDone {
			b.dropCall(f.Token)
			b.reply(f.Token, err)
		}
	}
	if len(b.failed) > 0 {
		b.Emit(step.SetTimer{Name: timerFailures, At: b.Now.Mono + failureCheckInterval})
	}
}

// advance reports whether the call is over, and returns its result in that case.
func (b *Book) advance(f *failedCall) (isDone bool, err error) {
	n := b.Peers.Find(f.Node)
	if !f.isCurrent && b.HaveQuorum && b.Root != nil && b.Quorum.Ring.Seq >= f.Ring {
		f.isCurrent = true
		if n != nil && (b.Record(n).Is(nodes.Lost) || b.Record(n).Working()) {
			f.boot = b.Record(n).Boot()
		}
	}
	obstacle := "this node's controller is still starting"
	switch {
	case !f.isCurrent:
	case n == nil || n.Name == "":
		return true, fmt.Errorf("%w: no node has the ID %d", crmd.ErrNoNode, f.Node)
	case b.isFencedSinceFailure(f, n):
		return true, nil
	default:
		obstacle = b.obstacleTo(f, n)
	}
	switch {
	case b.Now.Mono >= f.began+f.Timeout:
		timedOut := fmt.Errorf("%w: node %d has not been fenced in time: %s", crmd.ErrFencing, f.Node, cmp.Or(obstacle, "no time is left"))
		return true, cmp.Or[error](f.failure, &crmd.FenceError{Cause: string(fencing.TimedOut), Err: timedOut})
	case obstacle == "":
		b.attempt(f, n)
	}
	return false, nil
}

// obstacleTo returns why the call must not request a fencing now, or "" if it may.
func (b *Book) obstacleTo(f *failedCall, n *peer.Node) string {
	now, r := b.Now.Mono, b.Record(n)
	switch {
	case !b.MayRunResources():
		f.ableSince = now
		return "this node has no quorum"
	case b.DC == (messaging.MemberID{}):
		f.ableSince = now
		return "there is no DC"
	case f.isAsking, b.Fences.TakesDown(n.Name), r.Is(nodes.Unconfirmed):
		return "the fencing is still in progress"
	case f.attempts >= maxAttempts, now < f.retryAt:
		return "the fencing has failed"
	case b.joinedRing(n.ID) > f.FailedIn && now < max(f.began, r.EnteredAt())+min(rejoinGrace, f.Timeout/4):
		return "the node has returned, and may still rejoin the lock manager"
	case r.Is(nodes.Lost) && now < f.ableSince+min(headStart, f.Timeout/4):
		return "the cluster is about to fence the node"
	}
	return ""
}

// attempt requests a fencing on behalf of the call.
func (b *Book) attempt(f *failedCall, n *peer.Node) {
	action := f.Action
	if b.Options.Text("stonith-action") != "reboot" {
		action = "off" // A reboot would switch on a machine that the cluster wants to stay off.
	}
	f.attempts, f.isAsking = f.attempts+1, true
	b.Log(step.Warn, "requesting the fencing of a node that a lock manager has lost", "target", n.Name, "attempt", f.attempts)
	if err := b.requestFencing(step.Fence{Token: f.Token, Node: n.Name, Action: action, Tag: f.Tag}); err != nil {
		b.replyFencing(f.Token, err)
	}
}
