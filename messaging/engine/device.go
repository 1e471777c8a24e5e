// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// An Arbiter is the engine's interface to a quorum device. It observes the ring and
// decides whether this node gets the device's vote.
type Arbiter interface {
	// Observe receives the latest state of the ring and of quorum. The engine calls it
	// while holding the engine's lock, so it must not block.
	Observe(ArbiterView)
	// Run runs the device until ctx is canceled.
	Run(ctx context.Context, poll Poll) error
	// Entries returns the device's cmap keys, which are below runtime.qdevice.
	Entries() []messaging.CmapEntry
}

// A Poll function tells the engine whether the quorum device gives this node its vote in the given ring. The engine
// applies the decision before the call returns.
//
// A call to Poll can arrive late, after the given ring has been replaced by a new ring. The engine ignores a late call
// that grants the vote. However, the engine honors a late call that withdraws the vote. This node then loses quorum if
// the old ring depended on the vote.
type Poll func(ctx context.Context, ring messaging.RingID, cast bool) error

// An ArbiterView is the state of the ring and of quorum that an [Arbiter] needs.
type ArbiterView struct {
	Ring     messaging.RingID
	Members  []messaging.NodeID
	Quorate  bool
	Expected uint32
	Nodes    []messaging.NodeID // all configured nodes
	// WaitForAll reports whether a starting node waits for all other nodes.
	WaitForAll bool
	// The Stalled field tells the Arbiter to stop competing for the quorum device's vote, so that other nodes can get
	// the vote. The field is set if this node cannot form a ring, or if an administrator has unregistered the device.
	// The field stays set at least until the ring changes.
	Stalled bool
}

// DeviceConfig holds the engine's settings for a quorum device.
type DeviceConfig struct {
	Arbiter Arbiter
	// Timeout is the time after which a vote expires unless it is renewed.
	Timeout time.Duration
	// SyncTimeout limits how long the engine waits for the quorum device's answer to a membership change. The engine
	// waits only if quorum depends on the device's vote.
	SyncTimeout time.Duration
	// Failover is the longest time that a healthy quorum device may take to vote after a ring
	// change.
	Failover time.Duration
	// Key identifies the device's configuration. A reload replaces the device only if the
	// key changes.
	Key string
}

// A Tracker stores the highest value that the expected votes have had, so that the value survives a
// restart.
type Tracker interface {
	// Save returns after the number has been written to stable storage.
	Save(votes uint32) error
}

// An arbitration holds the engine's state for the quorum lease and the quorum device.
type arbitration struct {
	lease       *tape.Lease
	prolonged   time.Duration // the automatic lease lasts at least until then; see prolongAutomaticLease
	expiryTimer clock.Timer   // fires when the lease expires
	expired     bool          // the lease is known to have expired
	expiry      atomic.Int64  // expiry time of the lease, for readers without the engine's lock
	tokens      uint64        // number of tokens accepted at the last check
	device      clock.Timer   // fires if the device stops polling
	start       func()        // starts the configured device
	stop        context.CancelFunc
	denied      bool // forces loss of quorum after a refused device vote, a hung disk or a rejected sync message
	holding     bool // this node's sync message is being delayed
	lost        bool // a member has dropped out without sending a leave message
	needsDevice bool // the sync message is waiting for the device
	after       time.Duration
	formedAt    time.Duration // when the latest ring was formed
	release     clock.Timer
	syncTimer   clock.Timer
	// These fields are used by extendLease:
	//
	//   - stayed lists the members that have been connected to this node ever since the
	//     votes were last counted.
	//   - installed is this node's count of accepted tokens at the time when the latest
	//     ring was formed.
	stayed    []messaging.NodeID
	installed uint64
	// These fields detect that a hung disk write is keeping this node from forming a ring. The field inRing is the last
	// time at which no write was blocking the node. The field stalled is set once the node has been blocked for too
	// long; see ArbiterView.Stalled.
	inRing  time.Duration
	stalled bool
	// The flag named unregistered is set once an administrator has removed the vote of the quorum device with
	// UnregisterDevice.
	unregistered bool
	// The field named decisive points to the quorum device while this node needs the device's vote for quorum.
	// Otherwise the field is nil.
	decisive atomic.Pointer[expiringArbiter]
	// The fields agreed and tracked hold the latest values that were passed to saveAgreedDevice and saveExpectedVotes.
	// The mutex below serializes the writes of those values to disk.
	agreed  atomic.Pointer[quorum.DeviceTerms]
	tracked atomic.Uint32
	saving  sync.Mutex
}

// holdSync keeps a new ring from counting its votes until the quorum leases of all lost members have expired. If quorum
// depends on the quorum device, the ring also waits for the device's answer.
//
// A ring cannot count its votes until every member has sent a sync message, so the method simply holds back this node's
// sync message.
func (e *Engine) holdSync(c *totem.ConfChange) {
	now := e.cfg.Clock.Now()
	a := &e.arbitration
	a.after = a.lease.Install(now, a.lost, len(c.Members) == 1)
	a.lost, a.installed, a.formedAt = false, a.tokens, now
	a.stayed = slices.DeleteFunc(a.stayed, func(id messaging.NodeID) bool {
		return !slices.Contains(c.Members, id) || slices.Contains(c.Joined, id)
	})
	if e.votes.Hopeless(c.Members) || e.hasAllNodes(c.Members) {
		a.after = 0 // no risk of two quorums: this ring either has too few votes or contains every node
	}
	alive := e.votes.DeviceAlive()
	e.votes.DeviceStale()
	// Do not clear a.denied here. A node that has lost the quorum device's vote must stay inquorate until the new
	// ring has counted its votes. If the flag were cleared now, clients would see the old ring as quorate again,
	// although the device might already be voting for another partition.
	a.needsDevice = alive && e.votes.DeviceDecides(c.Members)
	a.holding, a.stalled = true, false
	e.notifyArbiter()
	if alive {
		// Extend the timeout of the quorum device, because the device is silent while it decides whether to vote for
		// the new ring. With the usual timeout, the engine could wrongly declare the device dead. The engine would then
		// stop waiting for the device's vote, both in this ring and in the next.
		e.expectVoteWithin(e.cfg.Device.SyncTimeout)
	}
	if a.needsDevice {
		if a.syncTimer != nil {
			a.syncTimer.Stop()
		}
		ring := c.Ring
		a.syncTimer = e.cfg.Clock.AfterFunc(e.cfg.Device.SyncTimeout, func() {
			e.post(func() {
				if a.needsDevice && e.ring == ring {
					e.cfg.Log.Warn("the quorum device did not answer in time; its vote is ignored",
						"patience", e.cfg.Device.SyncTimeout)
					a.needsDevice = false
					e.releaseSync()
				}
			})
		})
	}
	e.releaseSync()
}

// hasAllNodes reports whether all configured nodes are members. It returns false if there is
// no nodelist.
func (e *Engine) hasAllNodes(members []messaging.NodeID) bool {
	outside := func(n Node) bool { return !slices.Contains(members, n.ID) }
	return len(e.cfg.Nodes) > 0 && !slices.ContainsFunc(e.cfg.Nodes, outside)
}

// releaseSync sends the sync message that holdSync has held back. The message stays held back while the engine is
// still waiting for the quorum device or for a lease to expire, or until a lost member must have noticed its loss.
func (e *Engine) releaseSync() {
	a := &e.arbitration
	if !a.holding || a.needsDevice || len(e.detection.unnoticed.nodes) > 0 {
		return
	}
	if wait := a.after - e.cfg.Clock.Now(); wait > 0 {
		if a.release != nil {
			a.release.Stop()
		}
		a.release = e.cfg.Clock.AfterFunc(wait, func() { e.post(e.releaseSync) })
		return
	}
	a.holding = false
	info := e.votes.Info()
	if at, bounded := e.leaseEnd(); a.expired || bounded && e.cfg.Clock.Now() >= at {
		info.Flags &^= quorum.FlagQuorate
	}
	extra, err := encodeSyncPayload(syncPayload{
		Info:        info,
		ConfVersion: e.cfg.ConfVersion,
		Name:        e.cfg.Name,
		Stamp:       e.reload.core.Stamp(),
		Unused:      e.cfg.IsUnused != nil && e.cfg.IsUnused(),

		KnowsEvidence: true,
		Findings:      e.detection.findings(),
	})
	if err != nil {
		e.fail(err)
		return
	}
	e.handleGroupActions([]cpg.Action{e.groups.Word(extra)})
}

// renewLease renews the quorum lease if the Totem state machine has accepted a new token.
func (e *Engine) renewLease() {
	a := &e.arbitration
	if !a.lease.On() {
		return
	}
	if n := e.core.Stats().TokensReceived; n != a.tokens {
		a.tokens = n
		a.lease.Token(e.cfg.Clock.Now())
		e.extendLease()
		e.publishLeaseExpiry()
		if a.expired {
			e.publishView()
		}
	}
}

// extendLease renews the quorum lease of the previous ring while a new ring is still counting its votes. This keeps
// clients from seeing a temporary loss of quorum. The lease is renewed only if the previous ring's surviving members
// have enough votes for quorum.
func (e *Engine) extendLease() {
	a := &e.arbitration
	if e.countedRing == e.ring || a.tokens-a.installed < quorum.SettledTokens || !e.votes.KeepsQuorum(a.stayed) {
		return
	}
	if arbiter, expires := e.cfg.Device.Arbiter.(expiringArbiter); expires && e.votes.DeviceDecides(a.stayed) {
		a.decisive.Store(&arbiter)
	}
	a.lease.Extend(e.cfg.Clock.Now())
}

// checkLease reports whether the quorum lease is still valid, and sets a timer for its expiry.
func (e *Engine) checkLease() bool {
	a := &e.arbitration
	e.publishLeaseExpiry()
	at, bounded := e.leaseEnd()
	now := e.cfg.Clock.Now()
	a.expired = bounded && now >= at
	if bounded && !a.expired {
		if a.expiryTimer == nil {
			a.expiryTimer = e.cfg.Clock.AfterFunc(at-now, func() { e.post(e.onLeaseTimer) })
		} else {
			a.expiryTimer.Reset(at - now)
		}
	}
	return !a.expired
}

// publishLeaseExpiry publishes the lease's expiry time for readers of the view.
func (e *Engine) publishLeaseExpiry() {
	at, bounded := e.leaseEnd()
	if !bounded {
		at = 1<<63 - 1
	}
	e.arbitration.expiry.Store(int64(at))
}

// currentView returns the quorum view. It marks the view as inquorate if the quorum lease has expired, or if quorum
// depends on a device vote that has expired. The method cannot rely on the expiry timers, because they fire late if
// this process has been paused.
func (e *Engine) currentView() (v messaging.QuorumView, version uint64, changed <-chan struct{}) {
	// Check the device's vote before reading the view. The opposite order has a race:
	//
	//   1. This function reads a quorate view.
	//   2. The engine handles the expiry of the vote, and stops tracking the vote.
	//   3. The check finds no expired vote, so this function returns the stale view.
	voteExpired := e.hasDecisiveVoteExpired()
	v, version, changed = e.views.get()
	if v.Quorate && (voteExpired || e.cfg.Lease > 0 && int64(e.cfg.Clock.Now()) >= e.arbitration.expiry.Load()) {
		v.Quorate = false
		v.Flags = slices.DeleteFunc(v.Flags, func(f string) bool { return f == "Quorate" })
	}
	return v, version, changed
}

func (e *Engine) onLeaseTimer() {
	was := e.arbitration.expired
	e.publishView()
	if e.arbitration.expired && !was {
		e.cfg.Log.Warn("no token arrived before the quorum lease expired; this node has suspended its quorum",
			"lease", e.arbitration.lease.Length())
	}
}

// notifyArbiter sends the current ring and quorum state to the device.
func (e *Engine) notifyArbiter() {
	if e.cfg.Device.Arbiter == nil {
		return
	}
	r := e.votes.Result()
	v := ArbiterView{
		Ring: e.ring, Members: slices.Clone(e.ringSet), Quorate: r.Quorate, Expected: r.ExpectedVotes,
		WaitForAll: slices.Contains(r.Flags, "WaitForAll"), Stalled: e.arbitration.stalled || e.arbitration.unregistered,
	}
	for _, n := range e.cfg.Nodes {
		v.Nodes = append(v.Nodes, n.ID)
	}
	e.cfg.Device.Arbiter.Observe(v)
}

// multicastDeviceState multicasts the state of this node's quorum device.
func (e *Engine) multicastDeviceState() {
	info := e.votes.Info()
	e.queueOperation(operation{Op: opInfo, Info: &info})
}

// queueOperation multicasts an operation that comes from the engine rather than from a client. It does not wait
// for the delivery. While the ring is synchronizing, the operation stays queued.
func (e *Engine) queueOperation(op operation) {
	body, err := encodeMsgpack(&op)
	if err != nil {
		e.fail(err)
		return
	}
	e.submit(submission{body: e.groups.ServiceMessage(body)})
}

// saveExpectedVotes persists the highest expected votes. It writes in the background, so that a slow disk does not
// stall the ring.
func (e *Engine) saveExpectedVotes(votes uint32) {
	a, tracker, log := &e.arbitration, e.cfg.Tracker, e.cfg.Log
	if tracker == nil {
		return
	}
	a.tracked.Store(votes)
	e.wg.Go(func() {
		a.saving.Lock()
		defer a.saving.Unlock()
		if err := tracker.Save(a.tracked.Load()); err != nil {
			log.Error("cannot save the expected votes", "error", err)
		}
	})
}

// UnregisterDevice permanently removes the vote of this node's quorum device.
func (b *Bus) UnregisterDevice(ctx context.Context) error {
	if b.e.cfg.Device.Arbiter == nil {
		return fmt.Errorf("%w: there is no quorum device", messaging.ErrInvalid)
	}
	return b.e.call(ctx, func() {
		b.e.arbitration.unregistered = true
		b.e.handleQuorumActions(b.e.votes.Unregister())
	})
}

// appendDeviceEntries adds the quorum device's cmap keys to a list. It adds only keys that start
// with the given prefix.
func (e *Engine) appendDeviceEntries(out []messaging.CmapEntry, prefix string) []messaging.CmapEntry {
	if e.cfg.Device.Arbiter == nil {
		return out
	}
	return mergeEntries(out, e.cfg.Device.Arbiter.Entries(), prefix)
}

// mergeEntries adds cmap entries to a list and sorts the result. It adds only
// entries whose keys start with the given prefix.
func mergeEntries(out, entries []messaging.CmapEntry, prefix string) []messaging.CmapEntry {
	for _, k := range entries {
		if strings.HasPrefix(k.Key, prefix) {
			out = append(out, k)
		}
	}
	slices.SortFunc(out, func(a, b messaging.CmapEntry) int { return strings.Compare(a.Key, b.Key) })
	return out
}

// publishDevice updates the cmap keys that describe the quorum device.
func (e *Engine) publishDevice(r quorum.Result) {
	const prefix = "runtime.votequorum."
	e.setCmapUint(prefix+"highest_expected", 32, uint64(r.Highest))
	if e.cfg.Device.Arbiter == nil {
		for _, stale := range e.cfg.Cmap.Prefix(prefix + "qdevice.") { // a reload has removed the device
			e.cfg.Cmap.Delete(stale.Key)
		}
		return
	}
	cast := uint64(0)
	if r.DeviceCast {
		cast = 1
	}
	e.setCmapStr(prefix+"qdevice.name", r.Device.Name)
	e.setCmapUint(prefix+"qdevice.votes", 32, uint64(r.Device.Votes))
	e.setCmapUint(prefix+"qdevice.cast", 8, cast)
	for id, flags := range r.Devices {
		e.setCmapStr(fmt.Sprintf("runtime.members.%d.qdevice", id), flags.DeviceText())
	}
}
