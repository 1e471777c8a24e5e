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

// minStallLimit is the lower bound for stallLimit on a node without a quorum device. Such a node keeps quorum for at
// least this long while its local disk hangs.
const minStallLimit = 10 * time.Second

// stallLimit returns how long this node keeps quorum while a write to its local disk hangs. Such a write blocks
// the node, because the node must save the ring number before it can form a new ring.
func (e *Engine) stallLimit() time.Duration {
	if e.cfg.Device.Arbiter != nil {
		return e.cfg.Device.Timeout
	}
	return max(minStallLimit, e.cfg.Totem.Token+e.cfg.Totem.Consensus)
}

// withdrawIfStalled makes this node give up quorum if a hung disk write has blocked the node for too long (see
// stallLimit). The node also gives up the quorum device's vote.
//
// A node that cannot save the ring number cannot form a new ring. Without this check, the blocked node would keep the
// quorum of its old ring indefinitely. The blocked node would also keep the device's vote, so the other nodes could
// never get that vote.
func (e *Engine) withdrawIfStalled() {
	a, now := &e.arbitration, e.cfg.Clock.Now()
	waitsForDisk := e.ringSave.writing || e.ringSave.durable == 0
	switch {
	case !waitsForDisk || e.core.State() == totem.Operational:
		a.inRing = now
	case !a.stalled && now-a.inRing >= e.stallLimit():
		e.cfg.Log.Error("this node cannot form a ring because the disk write of the ring number has stalled; "+
			"giving up quorum and the quorum device's vote, if any",
			"for", e.stallLimit())
		a.stalled, a.denied = true, true
		if len(e.countedSet) > 0 {
			e.publishView()
		}
		e.notifyArbiter()
	}
}

// reconfigureVotes applies reloaded quorum settings, and replaces, adds or removes the quorum device. This node stops
// counting the old device's vote first, and only then stops the device. The order matters because another partition can
// get that vote as soon as the device has stopped.
func (e *Engine) reconfigureVotes(q quorum.Config, d DeviceConfig) {
	reconfigure := e.votes.Reconfigure
	if e.reload.isAutomatic {
		reconfigure = e.votes.CatchUp
	}
	if d.Key == e.cfg.Device.Key {
		e.handleQuorumActions(reconfigure(q))
		return
	}
	a := &e.arbitration
	wasQuorate := e.votes.Result().Quorate
	withdrawn := e.votes.DeviceLost()
	e.handleQuorumActions(append(withdrawn, reconfigure(q)...))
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
			log.Warn("cannot record which quorum device the cluster uses; after a restart, "+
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

// expectVoteWithin restarts the timeout for the quorum device. If the device does not report to the engine within
// the given limit, the engine stops counting the device's vote.
func (e *Engine) expectVoteWithin(limit time.Duration) {
	a := &e.arbitration
	if a.device != nil {
		a.device.Stop()
	}
	a.device = e.cfg.Clock.AfterFunc(limit, func() { e.post(e.onDeviceTimeout) })
}

// denyPreviousView is called when the quorum device refuses its vote for the given ring.
// During a ring change, clients keep seeing the old ring's quorum until the new ring has
// counted its votes. The method ends that quorum immediately in two cases:
//
//   - The old ring needs the device's vote, either for a majority or to extend the quorum lease (see extendLease). In
//     this case it does not matter which ring the refusal is for.
//   - The new ring needs the device's vote, and the refusal is for the new ring.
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
// change, the method keeps the value that it recorded for the previous ring. The reason is that clients see the
// previous ring's quorum until the new ring has counted its votes.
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

// hasDecisiveVoteExpired reports whether two conditions both hold: the published view needs the quorum device's vote
// for quorum, and that vote has expired. The caller need not hold the engine's lock.
func (e *Engine) hasDecisiveVoteExpired() bool {
	arbiter := e.arbitration.decisive.Load()
	return arbiter != nil && (*arbiter).VoteExpired()
}
