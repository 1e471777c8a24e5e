// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file implements watchdog fencing. A node that may be running resources feeds its
// watchdog only while it has quorum and a valid lease (see lease.go). Another node can
// therefore fence that node simply by waiting for the lease length plus the watchdog timeout.
// Throughout the wait, the waiting node must stay in the same ring, that ring must have
// quorum, and the target's controller must be absent. After the wait, nothing can still be
// running on the target.

const (
	timerWatchdog = "watchdog"
	feedInterval  = 500 * time.Millisecond
	// feedDelay is the longest allowed time between the decision to feed the watchdog and the write to the device.
	feedDelay = time.Second
	// maxResetDelay is how late a working watchdog can fire, measured from the end of its
	// timeout. For example, stopping the executor postpones the reset by up to a second.
	maxResetDelay = 2 * time.Second
	// maxElectionWait is the longest that a restarted controller waits for a DC to be elected, or for the ring to deliver
	// messages again. After that time, it feeds the watchdog without having joined.
	maxElectionWait = 2 * time.Second
)

type watchdog struct {
	timerSet  bool          // timerWatchdog is set
	exempt    bool          // this node is not in the host list of the fence_watchdog device
	armed     time.Duration // the timeout that the watchdog is armed with, or 0
	promised  time.Duration // the timeout that other nodes may rely on, or 0; it can outlast the armed timeout
	fedAt     time.Duration // when the watchdog was last fed
	triedFeed bool          // this controller has tried to feed the watchdog, which may have armed it even after an error
	withheld  string        // the last logged reason for not feeding the watchdog, or ""
	inherited bool          // an earlier controller may have armed the watchdog
	leftArmed time.Duration // the timeout that the previous controller armed; the first tick adopts it
	offered   bool          // a DC has invited this controller to join
	note      string        // names the watchdog, or says why there is none
	waits     []watchdogWait
	// failedArmed is set if the watchdog device failed while it was armed. A timer in the executor then takes over
	// the job of the device.
	failedArmed bool
	// inDoubt is set if the executor has not answered a request, which may have left the watchdog armed.
	inDoubt bool
	// resourcesMigrate is set once this controller knows that live migrations are possible.
	resourcesMigrate bool
	// The field "orders" lists the DC's commands to fence this node by its watchdog. A command is removed when the
	// command expires, or when the reason for the fencing no longer exists.
	orders []watchdogOrder
	// timedOutWaits lets a new fencing attempt resume the wait for a target's watchdog. This is needed because the wait
	// can be longer than the timeout of one attempt. The map holds the time at which this node began to wait for each
	// target whose attempt has timed out. An entry is removed when its target returns.
	timedOutWaits map[string]time.Duration
	lastView      messaging.QuorumView // the quorum view that [Node.restartWaitsInNewRing] saw last
	published     *watchdogReport      // what this controller last wrote to the CIB, or nil
	notice        refusalNotice
}

// A watchdogReport is the state of a watchdog as a node_state element shows it.
type watchdogReport struct {
	armed, lease time.Duration
	note         string
}

// isBeingFenced reports whether a DC has told this node to stop feeding its watchdog.
func (w *watchdog) isBeingFenced() bool { return len(w.orders) > 0 }

// countsDown reports whether this node will be reset unless the controller keeps feeding the watchdog. That is the
// case if the device is armed, or if a timer in the executor has replaced a failed device.
func (w *watchdog) countsDown() bool { return w.armed > 0 || w.failedArmed }

// hasFailed reports whether the watchdog is known to be unusable.
func (w *watchdog) hasFailed() bool { return w.armed == 0 && w.note != "" }

// A watchdogOrder is a command to stop feeding this node's watchdog. The command expires once the fencing has timed out
// and the watchdog should already have fired. The expiry is needed because the command does not always lead to a reset.
// For example, the watchdog might not have been armed yet. Without the expiry, such a node would never return to
// service.
type watchdogOrder struct {
	run     wire.FenceRun
	expires time.Duration
	recall  string // why the DC has withdrawn the order, or ""
}

// A watchdogWait is a wait for another node's watchdog to reset that node.
type watchdogWait struct {
	run wire.FenceRun
	// The field "told" identifies the controller that the target had when the wait began. That controller was told
	// to stop feeding the watchdog, but a new controller would feed it again.
	told  messaging.MemberID
	lasts time.Duration
	away  time.Duration // when the current ring began to have quorum without the target, or 0
	until time.Duration

	recall string // why the DC has withdrawn the order, or ""
}

// whyWatchdogUnsafe returns why watchdog fencing is unsafe in this cluster, or "" if it is safe. It
// is unsafe if a lost node could keep feeding its watchdog.
func (l *Node) whyWatchdogUnsafe() string {
	switch {
	case slices.Contains(l.Quorum.Flags, "2Node"):
		return "watchdog fencing does not work with two_node, because both nodes keep quorum after a network split: use a quorum device"
	case slices.Contains(l.Quorum.Flags, "NoProvider"):
		return "watchdog fencing does not work if every partition has quorum: set quorum.provider in corosync.conf"
	case l.Options.Text("no-quorum-policy") == "ignore":
		return "watchdog fencing does not work with no-quorum-policy=ignore"
	}
	return ""
}

// usesWatchdogFencing reports whether watchdog fencing is enabled and applies to the given node.
func (l *Node) usesWatchdogFencing(node string) bool {
	return fencing.WatchdogWait(l.Options) > 0 &&
		slices.ContainsFunc(fencing.Registered(l.Root, l.Now.Wall, ""), func(d fencing.Device) bool {
			can, _ := d.Targets(node)
			return can && d.Agent == fencing.WatchdogAgent
		})
}

// canUseWatchdogs reports whether watchdog fencing is enabled and safe in this cluster.
func (l *Node) canUseWatchdogs() bool {
	return fencing.WatchdogWait(l.Options) > 0 && l.whyWatchdogUnsafe() == ""
}

// wantedTimeout returns the timeout with which this node should arm its watchdog, or 0.
func (l *Node) wantedTimeout() time.Duration {
	if l.watchdog.exempt || !l.canUseWatchdogs() {
		return 0
	}
	return fencing.WatchdogWait(l.Options) / 2
}

// isArmed reports whether this controller has fed the watchdog within its timeout.
func (l *Node) isArmed() bool {
	return l.watchdog.armed > 0 && l.Now.Mono < l.watchdog.fedAt+l.watchdog.armed
}

// wantedWatchdogRecord returns the value that this node's self-fencing record for the watchdog
// should have.
//
// The node retracts the record before it changes the watchdog's timeout. The reason is that the device might reject the
// new timeout, which leaves the watchdog disarmed. The change is postponed while the node is being fenced, or while
// another partition could miss the retraction (see [Node.mayHaveUninformedRival]). The node then keeps both the record
// and the old timeout, so that the other nodes can still fence it.
func (l *Node) wantedWatchdogRecord() string {
	w, timeout := &l.watchdog, l.wantedTimeout()
	changesTimeout := w.armed > 0 && w.armed != timeout && !w.isBeingFenced() && !l.mayHaveUninformedRival(l.receivesWrites)
	switch {
	case timeout == 0 || w.hasFailed() || changesTimeout || l.isDetaching():
		return recordRetracted
	case l.isArmed() && !l.mayBeRetractedByPeers():
		return resetTime(w.armed, leaseLength(l.Timeouts)).String()
	}
	return recordUnchanged
}

func (l *Node) watchdogTick() {
	w, timeout := &l.watchdog, l.wantedTimeout()
	if w.exempt {
		w.note = ""
	} else if timeout == 0 {
		w.note = l.whyWatchdogUnsafe()
	}
	w.promised = cmp.Or(w.armed, w.promised, l.inheritedTimeout())
	if !l.isReliedOn(byWatchdog) {
		w.promised = 0
	}
	// Keep the watchdog's timeout until this node's self-fencing record is retracted. As an exception, an idle node
	// without quorum may disarm its watchdog, so that an administrator can run the node on its own. The node arms the
	// watchdog again when quorum returns.
	if w.promised > 0 && (timeout > 0 || l.Quorum.Quorate || w.countsDown() && l.mayHoldResources()) {
		timeout = w.promised
	}
	l.dropUnneededOrders()
	if w.failedArmed && !l.isReliedOn(byWatchdog) {
		l.feedWatchdog(0) // The record is retracted, so stop the executor's timer.
	} else if timeout > 0 || w.countsDown() || w.inDoubt {
		l.feedWatchdog(timeout)
	}
	l.warnOfUnguardedResources()
	shown := l.publishWatchdog()
	l.AwaitWatchdogs()
	w.timerSet = timeout > 0 || w.countsDown() || w.inDoubt || w.promised > 0 || w.note != "" || len(w.waits) > 0 || !shown
	if w.timerSet {
		l.Emit(step.SetTimer{Name: timerWatchdog, At: l.Now.Mono + feedInterval})
	}
}

// feedWatchdog feeds the watchdog, or disarms it if timeout is 0. It does neither if the other
// nodes may be waiting for the watchdog to reset this node.
//
// A valid lease is required not only for ordinary feeding, but also in these cases:
//
//   - Disarming the watchdog. An administrator might have disabled watchdog fencing in a partition without quorum, and
//     the nodes in the other partition would then still expect a reset.
//   - Feeding the watchdog of an idle node that believes that it has quorum. An order to start a resource might be on
//     its way.
//   - Arming the watchdog. A node might boot without quorum and find a resource that it cannot stop. If that node armed
//     its watchdog, it would be reset after every boot.
func (l *Node) feedWatchdog(timeout time.Duration) {
	w := &l.watchdog
	l.requestEcho()
	l.noteUnmanaged()
	runs := l.needsWatchdog() || l.mayMissManualStart()
	unproven := !l.hasValidLease() && (runs || !w.countsDown() || l.isConnected() && l.Quorum.Quorate)
	switch {
	case w.isBeingFenced(): // Do not feed. The reason was logged when the fencing order arrived.
	case unproven:
		l.logWithheldFeed("this node has no recent confirmation that it can reach a quorum of nodes")
	case l.mustAwaitOffer():
		l.logWithheldFeed("this controller has restarted and has not received a join offer from the DC")
	default:
		w.withheld = ""
		feed := step.Feed{Timeout: timeout, IfQuorate: runs, DecidedAt: l.Now.Mono}
		if timeout > 0 { // The next controller takes a stored lease as a sign that the watchdog is armed.
			w.triedFeed = true
			feed.Lease = l.usableLease()
			feed.Lease.Timeout, feed.Lease.FedAt = timeout, l.Now.Mono
		}
		l.Emit(feed)
	}
}

// logWithheldFeed logs why the watchdog is not fed. It ignores the short gaps that are normal, for example
// while a new controller waits for its first echoes.
func (l *Node) logWithheldFeed(why string) {
	w := &l.watchdog
	if w.armed > 0 && why != w.withheld && l.Now.Mono > max(w.fedAt, l.Started)+2*feedInterval {
		w.withheld = why
		l.Log(step.Error, why+"; the watchdog is not fed", "timeout", w.armed)
	}
}

// mustAwaitOffer reports whether a restarted controller has to wait for the DC's join offer before it feeds the
// watchdog. The rule applies only if the watchdog is already armed. If every new controller fed the watchdog at once, a
// node whose controller keeps crashing could never be fenced. The DC sends no offer to a controller that keeps
// crashing, so the watchdog resets that node.
//
// No offer can arrive while there is no DC or the ring delivers no messages. In those cases the wait ends after
// maxElectionWait, or sooner if the watchdog's timeout is short. The controller then feeds the watchdog as long as its
// lease is valid.
func (l *Node) mustAwaitOffer() bool {
	// Limit the wait to 40% of the watchdog timeout. The rest of the timeout has to cover the restart of the
	// controller and the time until the next watchdog tick.
	wait := min(maxElectionWait, l.watchdog.armed*2/5)
	joinStalls := (l.DC == (messaging.MemberID{}) || l.isRingPaused()) && l.Now.Mono >= l.Started+wait
	mayBeQuorate := l.Quorum.Quorate || !l.HaveQuorum // The first quorum view may arrive after the CIB.
	return l.watchdog.inherited && !l.watchdog.offered && mayBeQuorate && !joinStalls
}

// ArmWatchdog tries to arm the watchdog without waiting for the next tick. A joining node calls it, because it may
// be given resources within milliseconds and cannot be fenced until its watchdog is armed.
func (l *Node) ArmWatchdog() {
	if l.watchdog.timerSet && !l.isArmed() && !l.leaving {
		l.watchdogTick()
	}
}

// OnEcho handles the return of this node's echo request, and feeds the watchdog at once if
// the echo makes the lease valid.
func (l *Node) OnEcho(a *wire.Ask) {
	if l.renewLease(a) {
		l.watchdogTick()
	} else if len(l.watchdog.waits) > 0 {
		l.AwaitWatchdogs()
	}
}

// Fed records the result of feeding the watchdog.
func (l *Node) Fed(ev step.Fed) {
	w := &l.watchdog
	wasArmed := w.armed
	refused := ev.Timeout != 0 && ev.Timeout != w.armed // The executor disarms a device that refuses a timeout.
	due := max(w.fedAt, l.Cfg.Lease.FedAt) + w.armed + maxResetDelay
	switch {
	case ev.Err == nil:
		w.armed, w.note, w.fedAt = ev.Timeout, ev.Name, l.Now.Mono
	case w.armed == 0 || refused || l.Now.Mono >= due: // In all other cases, the watchdog is still armed.
		if w.note != ev.Err.Error() {
			l.Log(step.Error, "this node cannot be fenced by its watchdog", "why", ev.Err.Error())
		}
		w.armed, w.note = 0, ev.Err.Error() // Keep w.promised until the other nodes know of the failure.
	}
	w.inDoubt = ev.Unanswered || w.inDoubt && ev.Timeout > 0 && ev.Err != nil
	w.failedArmed = ev.Timeout > 0 && w.armed == 0 && (wasArmed > 0 || w.failedArmed)
	if w.armed != wasArmed && !l.leaving {
		l.publishWatchdog() // Until the CIB shows an armed watchdog, the other nodes cannot fence this node.
	}
}

// publishWatchdog writes the watchdog's state to the CIB if necessary, and reports whether the CIB
// was already up to date. The state is stored in the node_state element itself. Transient
// attributes would not work, because they are deleted while the cluster still waits for a lost
// node's watchdog.
func (l *Node) publishWatchdog() bool {
	w, state := &l.watchdog, l.NodeState(l.uuid)
	want := watchdogReport{note: w.note}
	if w.armed > 0 && !l.isDetaching() {
		want.armed, want.lease = w.armed, leaseLength(l.Timeouts).Truncate(time.Millisecond)
	}
	shown := watchdogReport{fencing.Armed(state), fencing.Lease(state), document.Get(state, fencing.WatchdogNote)}
	// Also compare the desired state with this controller's last write. If that write is still in transit, it is
	// going to overwrite the state that the CIB currently shows.
	if shown == want && (w.published == nil || *w.published == want) {
		return true
	}
	if l.joined > 0 && len(l.writes) < maxHeld {
		w.published = &want
		l.ownWrite(statusUpdate(document.New("node_state", "id", l.uuid, "uname", l.name,
			fencing.WatchdogTimeout, strconv.Itoa(int(want.armed.Seconds())), fencing.WatchdogNote, w.note,
			fencing.WatchdogLease, strconv.FormatInt(want.lease.Milliseconds(), 10))), nil)
	}
	return false
}

// releaseWatchdog is called when this node leaves the cluster. It records the watchdog as disarmed, and reports
// whether the caller has to disarm the watchdog device. The result is false if the device was never armed. Such a
// device must not be opened, because opening the device would arm it, and some drivers cannot be disarmed.
func (l *Node) releaseWatchdog() bool {
	w := &l.watchdog
	if !w.timerSet || w.isBeingFenced() {
		return false
	}
	mayBeArmed := w.armed > 0 || w.triedFeed
	w.armed, w.promised = 0, 0
	// Leave the watchdog's state in the CIB unchanged if this node is idle and has never armed the watchdog. If
	// the node has just rebooted and is rejoining the ring, the CIB still holds the watchdog state from before the
	// reboot. The other nodes might need that state to complete their fencing of this node.
	if mayBeArmed || l.leavesResources() {
		w.note = "the cluster stack is stopped"
		l.publishWatchdog()
	}
	return mayBeArmed
}

// whyNoWatchdogFencing returns the reason why watchdog fencing cannot execute the given fencing order. It returns
// "" if watchdog fencing is possible.
func (l *Node) whyNoWatchdogFencing(f *wire.FenceRun) string {
	n := l.Peers.ByName(f.Target)
	switch {
	case f.Action == "on" || fencing.WatchdogWait(l.Options) == 0:
		return "watchdog fencing requires stonith-watchdog-timeout, and cannot unfence a node"
	case n == nil:
		return notInNodelist(f.Target).Error()
	case !l.usesWatchdogFencing(f.Target):
		return f.Target + " is not in the host list of " + f.Device
	case l.whyWatchdogUnsafe() != "":
		return l.whyWatchdogUnsafe()
	}
	if err := l.checkSelfFencing(byWatchdog, n); err != nil {
		return err.Error()
	}
	return ""
}

// fenceByWatchdog handles an order to fence a node by its watchdog. The target stops feeding
// its watchdog, and the node that runs the fence device starts to wait.
func (l *Node) fenceByWatchdog(f *wire.FenceRun) {
	n, why := l.Peers.ByName(f.Target), l.whyNoWatchdogFencing(f)
	if why == "" && n.ID == l.Cfg.Self {
		l.Log(step.Error, "this node is being fenced by watchdog; it has stopped feeding the watchdog and will be reset")
		l.watchdog.orders = append(l.watchdog.orders, watchdogOrder{run: *f, expires: l.Now.Mono + max(f.Timeout, 2*l.watchdog.armed)})
	}
	switch {
	case f.To != l.Cfg.Self:
	case why != "":
		l.Send(&wire.Message{FenceRan: &wire.FenceRan{ID: f.ID, Op: f.Op, Why: why, Cause: string(fencing.NotItsTarget)}})
	default:
		lasts := l.waitWith(n.UUID(), leaseLength(l.Timeouts))
		l.Log(step.Warn, "waiting for the watchdog of a node to reset it", "target", f.Target, "wait", lasts)
		l.watchdog.waits = append(l.watchdog.waits, watchdogWait{
			run: *f, told: n.Member, lasts: lasts, away: l.watchdog.timedOutWaits[f.Target], until: l.Now.Mono + f.Timeout,
		})
		delete(l.watchdog.timedOutWaits, f.Target)
		l.AwaitWatchdogs()
	}
}

// recallWatchdogFencing withdraws a watchdog fencing. The target feeds its watchdog again, and the wait for its reset ends.
// A wait for a target that has left the ring continues, because its reset can no longer be prevented.
func (l *Node) recallWatchdogFencing(r *wire.FenceRecall) {
	for i, o := range l.watchdog.orders {
		if o.run.ID == r.ID {
			l.watchdog.orders[i].recall = r.Why
		}
	}
	for i, w := range l.watchdog.waits {
		if w.run.ID == r.ID && w.away == 0 {
			l.watchdog.waits[i].recall = r.Why
		}
	}
}

// dropUnneededOrders discards each order to fence this node by watchdog if the order has expired or is no longer
// needed. The node then feeds its watchdog again. This is safe because feeding still requires a valid lease. As
// long as this node can renew its lease, no other node will conclude that this node has been reset.
func (l *Node) dropUnneededOrders() {
	l.watchdog.orders = slices.DeleteFunc(l.watchdog.orders, func(o watchdogOrder) bool {
		why := cmp.Or(o.recall, l.whyUnneeded(&o.run))
		if why == "" && l.Now.Mono >= o.expires {
			why = "the watchdog has not reset this node"
		}
		if why != "" {
			l.Log(step.Warn, "canceled the watchdog fencing of this node", "why", why)
		}
		return why != ""
	})
}

// restartWaitsInNewRing handles a ring change while this node is waiting for the watchdogs of other nodes. Each waiting
// period starts again from the beginning. There is one exception: the periods continue if the new ring has the same
// members and its sequence number is higher by exactly one. If the numbers are further apart, another ring might have
// existed in between. In that ring, the fencing target could have had quorum together with one of the current members.
func (l *Node) restartWaitsInNewRing() {
	w := &l.watchdog
	last := w.lastView
	w.lastView = l.Quorum
	if (l.Quorum.Ring == last.Ring || l.Quorum.Ring.Seq == last.Ring.Seq+1) && slices.Equal(l.Quorum.Nodes, last.Nodes) {
		return
	}
	clear(w.timedOutWaits)
	for i := range w.waits {
		if w.waits[i].away > 0 {
			w.waits[i].away = l.Now.Mono
		}
	}
}

// AwaitWatchdogs checks each watchdog fencing for which this node is waiting, and completes the fencing if it has
// succeeded or failed. Call it after every membership change of the ring or the process group. No change may be missed,
// because a target that returns even briefly feeds its watchdog again.
func (l *Node) AwaitWatchdogs() {
	l.notePartitionRisk()
	l.restartWaitsInNewRing()
	maps.DeleteFunc(l.watchdog.timedOutWaits, func(target string, _ time.Duration) bool { return !l.isQuorateWithout(target) })
	var left []watchdogWait
	for _, w := range l.watchdog.waits {
		n := l.Peers.ByName(w.run.Target)
		away := l.isQuorateWithout(w.run.Target)
		if away && w.away == 0 {
			w.away = l.Now.Mono
		}
		if n != nil {
			w.lasts = max(w.lasts, l.waitWith(n.UUID(), leaseLength(l.Timeouts)))
		}
		ran := &wire.FenceRan{ID: w.run.ID, Op: w.run.Op}
		switch unneeded := cmp.Or(w.recall, l.whyUnneeded(&w.run)); {
		case unneeded != "":
			ran.Why, ran.Cause = unneeded, string(fencing.Withdrawn)
		case away && l.confirmRingLasted(w.away+w.lasts) && l.hasCurrentRecords(&w.run):
			// Check again that the target's watchdog can be relied on. The target might have disarmed its watchdog
			// after the fencing was ordered, or this node's CIB might have been out of date at the first check.
			if ran.Why = l.whyNoWatchdogFencing(&w.run); ran.Why != "" {
				ran.Cause = string(fencing.NotItsTarget)
			}
			ran.OK = ran.Why == ""
		case away && l.Now.Mono >= w.until:
			if l.watchdog.timedOutWaits == nil {
				l.watchdog.timedOutWaits = map[string]time.Duration{}
			}
			l.watchdog.timedOutWaits[w.run.Target] = w.away
			ran.Why = "the watchdog of " + w.run.Target + " might need " + w.lasts.String() + " to reset that " +
				"node, but this fencing attempt timed out first; the next attempt will wait for the remaining time"
			if l.mayLackWrites() {
				ran.Why = l.name + " cannot rely on the watchdog of " + w.run.Target + ", because " + whyOutdated
			}
			ran.Cause = string(fencing.TimedOut)
		case !away && w.away > 0 && l.hasQuorum():
			ran.Why = w.run.Target + " may have been reset, but it rejoined before the watchdog fencing timeout had passed"
			ran.Cause = string(fencing.NotItsTarget)
		case !away && w.away > 0, n != nil && n.Ring && n.Online() && n.Member != w.told, l.Now.Mono >= w.until:
			ran.Why = w.run.Target + " is still in the ring, or the other nodes would not have quorum without it"
			ran.Cause = string(fencing.NotItsTarget)
		default:
			left = append(left, w)
			continue
		}
		l.Send(&wire.Message{FenceRan: ran})
	}
	l.watchdog.waits = left
}

// isQuorateWithout reports whether this node has quorum and the target is absent. A target that is in the ring but has
// no controller may count as absent too; see isUnattended.
func (l *Node) isQuorateWithout(target string) bool {
	n := l.Peers.ByName(target)
	return l.Quorum.Quorate && l.isConnected() && (n == nil || !n.Ring || l.isUnattended(n))
}

// isUnattended reports whether a ring member counts as absent for watchdog fencing because it has no controller.
// Treating the member as absent is safe. A member without a controller cannot renew its lease, so an armed watchdog
// resets the member before the fencing completes. If its watchdog has never been armed during the current boot, the
// member cannot have started any resources.
//
// In two cases the result is false, and the fencing succeeds only after the node has left
// the ring:
//
//   - The node has stayed in the ring with active resources. Its watchdog must be armed, so a reset is expected.
//   - The node_state shows a watchdog without a lease. The node might then feed it without joining the group.
func (l *Node) isUnattended(n *peer.Node) bool {
	state := l.NodeState(n.UUID())
	if fencing.Armed(state) > 0 && fencing.Lease(state) == 0 {
		return false
	}
	return !n.Online() && (l.Record(n).Away() || !l.Runs(n.UUID()))
}

// notePartitionRisk checks whether another partition could be fencing this node right now without this node's
// knowledge. If so, it records the current time. It must be called for every view of the ring.
func (l *Node) notePartitionRisk() {
	// A node without CIB updates may have missed a change to no-quorum-policy=ignore.
	rival := (l.Stale || l.whyWatchdogUnsafe() != "") && l.isAnyNodeAbsent()
	if rival || !l.Quorum.Quorate || !l.isConnected() || !l.mailbox.answered {
		l.mailbox.lastPartitionRisk = l.Now.Mono
	}
}

// isAnyNodeAbsent reports whether a node is missing from the ring. Without a nodelist, the quorum view lists only the
// members, so an absent node shows up only as missing votes. Missing votes could also be those of a quorum device. They
// therefore indicate an absent node only if this controller knows of a node that is outside the ring.
func (l *Node) isAnyNodeAbsent() bool {
	q := &l.Quorum
	return slices.ContainsFunc(q.Nodes, func(n messaging.Node) bool { return !n.Member }) ||
		q.TotalVotes < q.ExpectedVotes && slices.ContainsFunc(l.clusterNodes(), func(n *peer.Node) bool { return !n.Ring })
}
