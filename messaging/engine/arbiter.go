// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/totem"
)

// An expiringArbiter is an [Arbiter] whose vote is valid for a limited time.
type expiringArbiter interface {
	// VoteExpired reports whether the quorum device's vote has expired. It may be called from any goroutine. It must
	// not rely on a background goroutine to notice the expiry, because that goroutine may not have run yet when the
	// process resumes from a pause.
	VoteExpired() bool
}

// runArbiter runs the quorum device until the engine stops.
func (e *Engine) runArbiter(ctx context.Context) {
	e.arbitration.start = func() {
		arbiter := e.cfg.Device.Arbiter
		if arbiter == nil {
			return
		}
		run, cancel := context.WithCancel(ctx)
		e.arbitration.stop = cancel
		e.notifyArbiter()
		poll := func(ctx context.Context, ring messaging.RingID, cast bool) error {
			return e.call(ctx, func() {
				if run.Err() == nil { // a device that has been replaced has no vote
					e.onDeviceVote(ring, cast)
				}
			})
		}
		e.wg.Go(func() {
			defer cancel()
			if err := arbiter.Run(run, poll); err != nil && run.Err() == nil {
				e.cfg.Log.Error("the quorum device failed; its vote is ignored", "error", err)
				_ = e.call(run, e.onDeviceTimeout) // fails only if the device or the engine has been stopped
			}
		})
	}
	e.arbitration.inRing = e.cfg.Clock.Now()
	e.arbitration.start()
}

// minStallLimit is the minimum time that a node waits for a hung disk before it gives up quorum (see stallLimit). It
// applies only if there is no quorum device.
const minStallLimit = 10 * time.Second

// stallLimit returns how long this node waits for a hung disk before it gives up quorum. The node needs the disk to
// save the ring number before it can form a new ring.
func (e *Engine) stallLimit() time.Duration {
	if e.cfg.Device.Arbiter != nil {
		return e.cfg.Device.Timeout
	}
	return max(minStallLimit, e.cfg.Totem.Token+e.cfg.Totem.Consensus)
}

// withdrawIfStalled makes this node give up quorum and the quorum device's vote if a hung disk has blocked the
// node for stallLimit. A node that cannot save the ring number cannot form a new ring. Without this check, the
// blocked node would keep the quorum of its old ring indefinitely, and the other nodes could never get the
// device's vote.
func (e *Engine) withdrawIfStalled() {
	a, now := &e.arbitration, e.cfg.Clock.Now()
	waitsForDisk := e.ringSave.writing || e.ringSave.durable == 0
	switch {
	case !waitsForDisk || e.core.State() == totem.Operational:
		a.inRing = now
	case !a.stalled && now-a.inRing >= e.stallLimit():
		e.cfg.Log.Error("this node cannot form a ring because writing the ring number to disk has stalled; "+
			"the node gives up quorum and the vote of any quorum device",
			"for", e.stallLimit())
		a.stalled, a.denied = true, true
		if len(e.countedSet) > 0 {
			e.publishView()
		}
		e.notifyArbiter()
	}
}

// reconfigureVotes applies reloaded quorum settings, and replaces, adds or removes the quorum device. This node
// gives up the old device's vote before it stops the device, because another partition can get that vote as soon
// as the device has stopped.
func (e *Engine) reconfigureVotes(q quorum.Config, d DeviceConfig) {
	if d.Key == e.cfg.Device.Key {
		e.handleQuorumActions(e.votes.Reconfigure(q))
		return
	}
	a := &e.arbitration
	wasQuorate := e.votes.Result().Quorate
	withdrawn := e.votes.DeviceLost()
	e.handleQuorumActions(append(withdrawn, e.votes.Reconfigure(q)...))
	if wasQuorate && !e.votes.Result().Quorate && d.Arbiter != nil {
		e.cfg.Log.Warn("the reload restarted the quorum device; this partition has lost quorum until the device votes again")
	}
	if a.stop != nil {
		a.stop()
		a.stop = nil
	}
	e.cfg.Device = d
	a.unregistered = a.unregistered && d.Arbiter != nil && e.votes.Result().Device.Name == ""
	if a.start != nil {
		a.start()
	}
	e.cfg.Log.Info("the reload added, changed or removed the quorum device", "present", d.Arbiter != nil)
}

// saveAgreedDevice saves which quorum device the cluster has adopted, and how many votes that device has. It
// writes in the background, so that a slow disk does not stall the ring.
func (e *Engine) saveAgreedDevice(terms quorum.DeviceTerms) {
	a, save, log := &e.arbitration, e.cfg.SaveDevice, e.cfg.Log
	if save == nil {
		return
	}
	a.agreed.Store(&terms)
	e.wg.Go(func() {
		a.saving.Lock()
		defer a.saving.Unlock()
		if err := save(*a.agreed.Load()); err != nil {
			log.Warn("cannot save which quorum device the cluster uses; after a restart, "+
				"this node might have no quorum until the other nodes are present", "error", err)
		}
	})
}

// onDeviceVote applies the device's vote.
func (e *Engine) onDeviceVote(ring messaging.RingID, cast bool) {
	if !cast {
		e.denyPreviousView(ring)
	}
	if ring != e.ring {
		return
	}
	a := &e.arbitration
	e.expectVoteWithin(e.cfg.Device.Timeout)
	if a.holding {
		e.votes.DeviceAnswered(cast) // votes are not counted until all sync messages have arrived
		a.needsDevice = false
		e.publishView()
		e.releaseSync()
		return
	}
	e.handleQuorumActions(e.votes.Poll(cast))
}

// expectVoteWithin restarts the timer that withdraws the vote of a silent quorum device.
func (e *Engine) expectVoteWithin(limit time.Duration) {
	a := &e.arbitration
	if a.device != nil {
		a.device.Stop()
	}
	a.device = e.cfg.Clock.AfterFunc(limit, func() { e.post(e.onDeviceTimeout) })
}

// denyPreviousView revokes quorum at once if the quorum device refuses a needed vote during a ring change.
// Otherwise, clients would keep seeing the old ring as quorate until the new ring had counted its votes.
//
// Quorum is revoked in two cases. In the first case, the old ring relies on the device's vote, either for a
// majority or to extend the quorum lease (see extendLease). It then does not matter which ring the refusal names.
// In the second case, the refusal names the new ring, and the new ring needs the device's vote.
func (e *Engine) denyPreviousView(ring messaging.RingID) {
	a := &e.arbitration
	viewDepends := e.votes.DeviceDecides(e.countedSet) || a.decisive.Load() != nil
	if e.countedRing != e.ring && (viewDepends || ring == e.ring && e.votes.DeviceDecides(e.ringSet)) {
		a.denied = true
		e.publishView()
	}
}

func (e *Engine) onDeviceTimeout() {
	if !e.votes.DeviceAlive() {
		return
	}
	e.cfg.Log.Warn("the quorum device is not responding; its vote is ignored", "for", e.cfg.Device.Timeout)
	e.handleQuorumActions(e.votes.DeviceLost())
}

// trackDecisiveVote records whether this node would lose quorum if the quorum device's vote expired. During a ring
// change, the recorded value stays unchanged, because clients still see the previous ring's quorum until the new
// ring has counted its votes.
func (e *Engine) trackDecisiveVote(r quorum.Result) {
	if e.countedRing != e.ring {
		return
	}
	arbiter, expires := e.cfg.Device.Arbiter.(expiringArbiter)
	if expires && r.DeviceCast && e.votes.DeviceDecides(e.countedSet) {
		e.arbitration.decisive.Store(&arbiter)
	} else {
		e.arbitration.decisive.Store(nil)
	}
}

// hasDecisiveVoteExpired reports whether the published quorum view depends on a quorum device's
// vote that has expired. The caller need not hold the engine's lock.
func (e *Engine) hasDecisiveVoteExpired() bool {
	arbiter := e.arbitration.decisive.Load()
	return arbiter != nil && (*arbiter).VoteExpired()
}
