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
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This file handles [step.FenceFailed], the request of a lock manager that has lost a peer. The lock manager replays the
// peer's journal as soon as the call succeeds, and does not repeat a call that has failed. The call therefore succeeds only
// on a confirmed fencing of the failed incarnation, and keeps waiting for one until its timeout.
//
// The cluster normally fences the same node for its own reasons. The call waits for that fencing, and requests its own
// only if there is none. The evidence consists of ring numbers. Neither the fencing history nor the wall clock has any
// part in it.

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

	ableSince time.Duration // since when this node has had quorum and a DC
	attempts  int
	isAsking  bool          // a fencing request of this call is in progress
	retryAt   time.Duration // when the next request may be sent
	failure   error         // why the last request has failed
}

func (b *Book) requestFencingOfFailed(ev step.FenceFailed) error {
	if ev.Action != "off" && ev.Action != "reboot" {
		return fmt.Errorf("%w: unknown fencing action %q; expected off or reboot", crmd.ErrInvalid, ev.Action)
	}
	b.failed = append(b.failed, &failedCall{FenceFailed: ev, began: b.Now.Mono, ableSince: b.Now.Mono})
	return nil
}

// isFencedSinceFailure reports whether a fencing covers the failed incarnation. If the caller does not know the ring of the failure,
// it names a later one, so a node that has stayed away since its fencing counts too.
func (b *Book) isFencedSinceFailure(f *failedCall, n *peer.Node) bool {
	covered := b.covered[n.ID]
	return covered > 0 && (f.FailedIn <= covered || !n.Ring && n.LeftRing <= covered)
}

// Proceed answers or advances each [failedCall]. Call it after each event.
func (b *Book) Proceed() {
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
	f.isCurrent = f.isCurrent || b.HaveQuorum && b.Root != nil && b.Quorum.Ring.Seq >= f.Ring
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
	now := b.Now.Mono
	switch {
	case !b.MayRunResources():
		f.ableSince = now
		return "this node has no quorum"
	case b.DC == (messaging.MemberID{}):
		f.ableSince = now
		return "there is no DC"
	case f.isAsking, b.Fences.TakesDown(n.Name):
		return "the fencing is still in progress"
	case f.attempts >= maxAttempts, now < f.retryAt:
		return "the fencing has failed"
	case n.JoinedRing > f.FailedIn && now < max(f.began, n.EnteredAt)+min(rejoinGrace, f.Timeout/4):
		return "the node has returned, and may still rejoin the lock manager"
	case !n.Ring && !b.IsExpectedDown(n) && now < f.ableSince+min(headStart, f.Timeout/4):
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
