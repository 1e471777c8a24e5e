// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A node that has lost its SBD disks cannot read a poison pill. The node may keep running as long as it is certain to
// learn of its own fencing through the ring instead. The controller periodically tells the executor whether this
// condition holds.

const (
	timerVouch = "vouch"
	// maxQuorumProofAge applies to a node that has lost its SBD disks. Such a node must keep confirming that a quorum
	// of nodes receives its messages. If the last confirmation is older than maxQuorumProofAge, the node no longer
	// counts as healthy, and its watchdog resets it.
	//
	// That reset must happen before SBD considers a poison pill delivered, which is after
	// msgwait regardless of the ring's timeouts. The sum of maxQuorumProofAge, feedDelay and
	// the watchdog timeout must therefore not exceed msgwait. The SBD watcher checks this
	// condition.
	maxQuorumProofAge = 3 * time.Second
	// maxPills is the number of recently sent SBD poison pills that a node remembers.
	maxPills = 256
)

type sbdState struct {
	timerSet          bool
	wanted            bool          // a fence device that sends poison pills is configured
	answered          bool          // the executor has reported whether a program watches the SBD disks
	watcher           string        // the value for the MailboxWatcher attribute of this node's node_state
	slot              string        // the slot to which fence devices send this node's poison pills
	addressed         bool          // some fence device can send a poison pill to this node
	fencingUntil      time.Duration // the time until which a device may be fencing this node
	lastPartitionRisk time.Duration // the last time at which this node could have missed an order to fence it
	lastOutOfRisk     time.Duration // the last time at which all missed fencing orders were known to have ended
	longest           time.Duration // the longest time that an SBD device may take to execute a fencing order
	pills             []sentPill
	// peersIgnoreQuorum is set if the absent nodes can be assumed to use no-quorum-policy=ignore too. The assumption is
	// safe only if a quorum has heard this controller since the policy was last set to "ignore". Otherwise the absent
	// nodes might have missed the setting or changed it.
	peersIgnoreQuorum bool
	ignoresQuorumAt   time.Duration // when this controller learned of no-quorum-policy=ignore, or 0 for another policy
}

// A sentPill describes a fence device run that sends an SBD poison pill.
type sentPill struct {
	run    wire.FenceRun
	device fencing.Device
	// The field ring identifies the ring in which the run was ordered, and is zero if the target was not a member.
	ring      messaging.RingID
	orderedAt time.Duration
	sawOrder  bool // echoes have proved that the order has reached the target
}

// configureSBD reads the SBD settings from the CIB. It deliberately ignores stonith-enabled. A client can request a
// poison pill while fencing is disabled, and the DC may already have a newer configuration than this node.
func (l *Node) configureSBD() {
	m := &l.mailbox
	m.wanted = sendsPills(document.Section(l.Root, "resources"))
	slot := l.addressedSlot()
	m.longest, m.addressed = 0, slot != ""
	m.slot = cmp.Or(slot, l.name) // Default to the node name, as an SBD device may be added while this node is absent.
	if m.wanted {
		m.longest = l.longestSBDFencing()
	}
	if !m.timerSet && (m.wanted || !m.answered) {
		l.vouchTick()
	}
}

// addressedSlot returns the SBD slot to which fence devices write the poison pills for this node. It returns "" if
// no device sends poison pills to this node. If the devices use different slots, the result lists all those slots
// in one string. That string deliberately does not match the slot of any SBD watcher.
func (l *Node) addressedSlot() string {
	if !sendsPills(document.Section(l.Root, "resources")) {
		return ""
	}
	var slots []string
	for _, d := range slices.Concat(fencing.Levels(l.Root, fencing.Registered(l.Root, l.Now.Wall, l.name), l.name)...) {
		if can, _ := d.Targets(l.name); !can || !fencing.SendsPills(d.Agent) {
			continue
		}
		slot := cmp.Or(d.Params["plug"], d.Params["port"])
		if slot == "" || strings.EqualFold(slot, "dynamic") {
			slot = d.Options.Port(l.name)
		}
		slots = append(slots, strings.ToLower(slot))
	}
	slices.Sort(slots)
	return strings.Join(slices.Compact(slots), " and ")
}

func (l *Node) longestSBDFencing() (longest time.Duration) {
	for _, d := range fencing.Registered(l.Root, l.Now.Wall, l.name) {
		for _, action := range []string{"off", "reboot"} {
			if _, delay := d.Options.Delay(action, l.name); fencing.SendsPills(d.Agent) {
				longest = max(longest, delay+d.Options.Timeout(action, l.Options.Duration("stonith-timeout")))
			}
		}
	}
	if l.MayHaveRivals() {
		return longest + max(l.Options.Duration("priority-fencing-delay"), fencing.LongestRaceDelay)
	}
	return longest + l.Options.Duration("priority-fencing-delay")
}

// sendsPills reports whether e contains a resource or template whose agent sends poison pills.
func sendsPills(e *etree.Element) bool {
	switch {
	case e == nil:
		return false
	case e.Tag == "primitive" || e.Tag == "template":
		return fencing.SendsPills(document.Get(e, "type"))
	}
	return slices.ContainsFunc(e.Child, func(t etree.Token) bool {
		child, _ := t.(*etree.Element)
		return sendsPills(child)
	})
}

// recheckSBD asks a restarted executor whether it watches SBD disks, because its settings may have changed.
func (l *Node) recheckSBD() {
	if m := &l.mailbox; m.answered && !m.timerSet {
		m.answered = false
		l.vouchTick()
	}
}

func (l *Node) vouchTick() {
	m := &l.mailbox
	m.timerSet = m.wanted || !m.answered || l.WatchesSBD
	if !m.timerSet {
		return
	}
	if m.wanted || l.WatchesSBD {
		l.requestEcho()
	}
	l.noteSharedQuorumPolicy()
	l.Emit(step.Vouch{Sound: l.isSafeFromFencing(), DecidedAt: l.Now.Mono, Slot: m.slot})
	l.Emit(step.SetTimer{Name: timerVouch, At: l.Now.Mono + feedInterval})
	if m.wanted && m.answered && l.joined > 0 && len(l.writes) < maxHeld &&
		document.Get(l.NodeState(l.uuid), fencing.MailboxWatcher) != m.watcher {
		l.ownWrite(statusUpdate(document.New("node_state", "id", l.uuid, "uname", l.name, fencing.MailboxWatcher, m.watcher)), nil)
	}
}

// isSafeFromFencing reports whether it is certain that no device is fencing this node.
func (l *Node) isSafeFromFencing() bool {
	l.notePartitionRisk()
	l.noteEndOfPartitionRisk()
	return !l.fenced && !l.hasPendingFencing() && l.hasLeaseYoungerThan(maxQuorumProofAge) &&
		l.Now.Mono > l.mailbox.fencingUntil && l.haveMissedOrdersEnded()
}

// haveMissedOrdersEnded concerns the orders to fence this node that this node might have missed. It reports whether all
// such orders must have timed out by now.
func (l *Node) haveMissedOrdersEnded() bool {
	m := &l.mailbox
	return m.lastOutOfRisk > m.lastPartitionRisk || l.Now.Mono > m.lastPartitionRisk+m.longest
}

// noteEndOfPartitionRisk records the time at which this node is known to be safe from fencing by another partition. The
// node is safe once all fencing orders that it might have missed have timed out. The time is recorded so that those
// orders do not count as pending again if the fencing timeouts are raised later. The method does nothing while the
// local CIB might be outdated, because another partition might have raised the timeouts already.
func (l *Node) noteEndOfPartitionRisk() {
	if m := &l.mailbox; m.wanted && l.haveMissedOrdersEnded() && !l.Stale && !l.mayLackWrites() {
		m.lastOutOfRisk = l.Now.Mono
	}
}

// hasPendingFencing reports whether the fencing history shows an unfinished fencing of this node. The history is the
// only reliable source. This controller might have missed the DC's command to run the fence device. Waiting for the
// configured fencing delays to pass is not enough either, because a client can request a longer delay.
func (l *Node) hasPendingFencing() bool {
	return slices.ContainsFunc(l.Fences.History(l.name), func(e fencing.Event) bool {
		return e.State == fencing.StatePending && e.Action != "on"
	})
}

// NoteMissedOrders records that another partition might have ordered the fencing of this node, at any time up to now.
// This explicit call is needed because the quorum views do not always reveal the risk. For example, a paused node can
// drop out of the ring and return. The node sees quorum in both its old ring and its new ring, and does not see the gap
// in between.
func (l *Node) NoteMissedOrders() { l.mailbox.lastPartitionRisk = l.Now.Mono }

// NoteReturningMembers checks whether a member that returns from another partition might have
// begun to fence this node. Call it for each membership change of the process group.
//
// If one change lists a member as both leaving and joining, that member has been in another ring in between. The method
// normally assumes that the other ring has begun to fence this node. It rules that out only if two conditions hold:
// fencing requires quorum, and the members that stayed with this node have quorum even without a quorum device.
func (l *Node) NoteReturningMembers(cc *messaging.ConfigChange) {
	var returned bool
	var stayedVotes uint32
	for _, n := range l.Quorum.Nodes {
		left := slices.ContainsFunc(cc.Left, func(c messaging.MemberChange) bool { return c.Member.Node == n.ID })
		joined := slices.ContainsFunc(cc.Joined, func(c messaging.MemberChange) bool { return c.Member.Node == n.ID })
		returned = returned || left && joined
		if !joined && slices.ContainsFunc(cc.Members, func(m messaging.MemberID) bool { return m.Node == n.ID }) {
			stayedVotes += n.Votes
		}
	}
	if returned && (stayedVotes < l.Quorum.Quorum || l.whyWatchdogUnsafe() != "") {
		l.NoteMissedOrders()
	}
}

// Vouched handles the executor's answer to a [step.Vouch] action, and reports whether
// WatchesSBD has changed.
func (l *Node) Vouched(ev step.Vouched) bool {
	m, was := &l.mailbox, l.WatchesSBD
	switch {
	case ev.Err == nil && ev.Watcher == lrmd.WrongSlot:
		m.answered, m.watcher, l.WatchesSBD = true, fencing.NoWatcher, true
	case ev.Err == nil:
		m.answered, m.watcher, l.WatchesSBD = true, cmp.Or(ev.Watcher, fencing.NoWatcher), ev.Watcher != ""
	}
	return l.WatchesSBD != was
}

// AdmitsFenceRun reports whether an order to run a fence device may proceed, and must be called for every such order.
// It rejects the order if this node would send a poison pill to a target that is not known to watch the SBD disks. A
// rejected order is reported as failed.
func (l *Node) AdmitsFenceRun(from messaging.MemberID, f *wire.FenceRun) bool {
	m := &l.mailbox
	if f.Action == "on" {
		return true
	}
	// If the order is against this node, assume that the device uses SBD. The device cannot be
	// looked up reliably, because this node's CIB may not list it yet.
	if strings.EqualFold(f.Target, l.name) {
		m.fencingUntil = max(m.fencingUntil, l.Now.Mono+f.Delay+f.Timeout)
	}
	if !m.wanted || f.To != l.Cfg.Self || from != l.DC {
		return true
	}
	for _, d := range fencing.Registered(l.Root, l.Now.Wall, l.name) {
		if d.ID != f.Device || !fencing.SendsPills(d.Agent) {
			continue
		}
		isMember := l.isInRing(f.Target)
		if err := l.checkSBDWatcher(d, f.Target, isMember); err != nil {
			l.FenceRan(f.ID, f.Op, &fencing.Failure{Cause: fencing.NotItsTarget, Err: err})
			return false
		}
		pill := sentPill{run: *f, device: d, orderedAt: l.Now.Mono}
		if isMember {
			pill.ring = l.Quorum.Ring
			l.requestEcho()
		}
		m.pills = append(m.pills[max(len(m.pills)+1-maxPills, 0):], pill)
	}
	return true
}

// CheckedInVain returns an error if the fence device being checked uses SBD and its target is not
// known to watch the SBD disks. The device could not fence that target even if the check succeeded.
func (l *Node) CheckedInVain() error {
	check := l.prover.round[0]
	return l.checkSBDWatcher(check.Device, check.Target, l.isInRing(check.Target))
}

// SentInVain returns an error if a fence device has sent an SBD poison pill that the target might never read. That
// is the case if the target is no longer known to watch the SBD disks. It is also the case if this node's CIB is
// too old to show whether the target watches them.
func (l *Node) SentInVain(id string) error {
	for _, p := range l.mailbox.pills {
		switch {
		case p.run.ID != id:
		case l.mayLackWrites():
			return fmt.Errorf("%s cannot verify that %s watches the SBD disks, because %s", l.name, p.run.Target, whyOutdated)
		case !l.hasCurrentRecords(&p.run):
			return fmt.Errorf("the CIB on %s is too old to verify that %s watches the SBD disks", l.name, p.run.Target)
		default:
			return l.checkSBDWatcher(p.device, p.run.Target, p.sawOrder)
		}
	}
	return nil
}

// checkSBDWatcher returns an error if d is an SBD device and there is no evidence that the
// target watches the SBD disks. Remote nodes cannot give such evidence, so they are assumed to
// run the sbd daemon.
//
// The method also returns an error if the target could lose its disks and keep running. That
// check is skipped if sawOrder is true, because a target that has seen the fencing order
// resets itself even if it cannot read the disks.
func (l *Node) checkSBDWatcher(d fencing.Device, target string, sawOrder bool) error {
	all := l.clusterNodes()
	at := slices.IndexFunc(all, func(n *peer.Node) bool { return strings.EqualFold(n.Name, target) })
	if at < 0 || !fencing.SendsPills(d.Agent) {
		return nil
	}
	if err := l.checkSelfFencing(bySBD, all[at]); err != nil {
		return err
	}
	if !sawOrder && l.mayPeersSurviveWithoutDisks() {
		return fmt.Errorf("%s has no quorum, so it cannot rely on SBD to fence %s, which might have quorum and "+
			"keep running without reading the SBD disks: "+
			"restore quorum, or switch that node off and confirm that it is down with stonith_admin --confirm", l.name, target)
	}
	return nil
}

// mayPeersSurviveWithoutDisks reports whether the absent nodes could keep running after they have lost the SBD disks.
// They keep running if they have quorum and believe that no other partition can fence them; see
// [Node.notePartitionRisk].
func (l *Node) mayPeersSurviveWithoutDisks() bool {
	q := &l.Quorum
	return !q.Quorate && !slices.Contains(q.Flags, "2Node") && !l.mailbox.peersIgnoreQuorum && l.mayHaveQuorumWithout(q.TotalVotes)
}

// noteSharedQuorumPolicy updates peersIgnoreQuorum. It must be called after each change of the configuration, and then
// periodically. The quorum view is not enough evidence, because it can lag behind a split.
func (l *Node) noteSharedQuorumPolicy() {
	m := &l.mailbox
	if l.Stale || l.Options.Text("no-quorum-policy") != "ignore" {
		l.ForgetSharedQuorumPolicy()
		return
	}
	m.ignoresQuorumAt = cmp.Or(m.ignoresQuorumAt, l.Now.Mono)
	m.peersIgnoreQuorum = m.peersIgnoreQuorum ||
		l.hasQuorum() && !l.mayLackWrites() && l.hasLeaseYoungerThan(l.Now.Mono-m.ignoresQuorumAt)
}

// ForgetSharedQuorumPolicy ends the assumption that the other nodes use no-quorum-policy=ignore. Call it when the
// controller loses its CIB updates, because it can then miss the end of that policy.
func (l *Node) ForgetSharedQuorumPolicy() {
	l.mailbox.peersIgnoreQuorum, l.mailbox.ignoresQuorumAt = false, 0
}

func (l *Node) isInRing(name string) bool {
	n := l.Peers.ByName(name)
	return n != nil && n.Ring
}

// usesSBDFencing reports whether the cluster itself may decide to send poison pills.
func (l *Node) usesSBDFencing() bool { return l.mailbox.wanted && l.Options.Bool("stonith-enabled") }

// mayHaveSBDRival reports whether another partition could send this node a poison pill, even if this node has quorum.
func (l *Node) mayHaveSBDRival() bool {
	return l.usesSBDFencing() && l.whyWatchdogUnsafe() != "" && l.mayHaveOtherPartition()
}

// isWatchingSBD reports whether the executor's latest answer names a program that watches the SBD disks.
func (l *Node) isWatchingSBD() bool {
	return l.mailbox.watcher != "" && l.mailbox.watcher != fencing.NoWatcher
}

// wantedSBDRecord returns the value that this node's self-fencing record for SBD should have.
func (l *Node) wantedSBDRecord() string {
	switch {
	case l.isDetaching() || l.mailbox.answered && !l.isWatchingSBD():
		return recordRetracted
	case l.isWatchingSBD():
		return recordSet
	}
	return recordUnchanged
}
