// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package guard

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// A node that has lost its SBD disks cannot read a poison pill. It may keep running as long as it is certain to learn of its
// own fencing through the ring instead. The controller tells the executor at each tick whether that holds.

// maxQuorumProofAge is how old the lease of a node without its SBD disks may be. The node's reset must precede the end of
// msgwait, whatever the ring's timeouts. The SBD watcher therefore checks that msgwait covers this age, feedDelay and the
// watchdog's timeout.
const maxQuorumProofAge = 3 * time.Second

type sbd struct {
	isConfigured bool   // a fence device sends poison pills
	hasAnswered  bool   // the executor has said whether a program watches the disks
	watcher      string // the value for [fencing.MailboxWatcher]
	slot         string // the slot to which fence devices send this node's pills
	shownAt      time.Duration
}

// configureSBD reads the SBD settings from the CIB. It ignores stonith-enabled, because a client can request a pill anyway.
func (g *Guard) configureSBD() {
	g.sbd.isConfigured = sendsPills(document.Section(g.Root, "resources"))
	g.sbd.slot = cmp.Or(g.addressedSlot(), g.Cfg.Name) // An SBD device may be added while this node is absent.
}

func (g *Guard) usesSBD() bool { return g.sbd.isConfigured || g.WatchesSBD }

func (g *Guard) isWatchingSBD() bool {
	return g.sbd.watcher != "" && g.sbd.watcher != fencing.NoWatcher
}

// ExecutorRestarted asks a new executor whether it watches SBD disks, because its settings may have changed.
func (g *Guard) ExecutorRestarted() {
	if g.sbd.hasAnswered && !g.usesSBD() {
		g.sbd.hasAnswered = false
		g.tick()
	}
}

// tendSBD reports to the SBD watcher, and returns whether it needs further ticks.
func (g *Guard) tendSBD() bool {
	s := &g.sbd
	if s.hasAnswered && !g.usesSBD() {
		return g.owed().SBD
	}
	g.Emit(step.Vouch{Sound: g.isSafeFromPills(), DecidedAt: g.Now.Mono, Slot: s.slot})
	isShown := document.Get(g.NodeState(g.UUID()), fencing.MailboxWatcher) == s.watcher
	if s.isConfigured && s.hasAnswered && !isShown && g.HasJoined && !g.Stale && g.Now.Mono >= s.shownAt+2*tickInterval {
		s.shownAt = g.Now.Mono
		g.WriteOwnState(fencing.MailboxWatcher, s.watcher)
	}
	return true
}

// isSafeFromPills reports whether no job that can succeed is fencing this node. The members announce their jobs before their
// reports. A job in another partition succeeds only if that partition keeps quorum, or if this node's terms allow rivals. Any
// absent node that has stored the terms may be such a rival, even one that is known to be down, because it may have returned.
func (g *Guard) isSafeFromPills() bool {
	isTarget := func(s fencing.Status) bool {
		return s.Job.Action != "on" && strings.EqualFold(s.Job.Target, g.Cfg.Name)
	}
	mayHaveRival := (g.MayHaveRivals() || g.owed().Rivals) && (!g.Roll.IsComplete(g.ClusterNodes()) || len(g.Creditors()) > 0)
	return !g.IsFenced && g.Roll.HasAllReports() && !mayHaveRival && !slices.ContainsFunc(g.Fences.Jobs(), isTarget) &&
		g.Now.Mono < min(g.lease.until, g.lease.from+maxQuorumProofAge)
}

// Vouched handles the executor's answer to a [step.Vouch] action, and reports whether WatchesSBD has changed.
func (g *Guard) Vouched(ev step.Vouched) bool {
	s, was := &g.sbd, g.WatchesSBD
	switch {
	case ev.Err == nil && ev.Watcher == lrmd.WrongSlot:
		s.hasAnswered, s.watcher, g.WatchesSBD = true, fencing.NoWatcher, true
	case ev.Err == nil:
		s.hasAnswered, s.watcher, g.WatchesSBD = true, cmp.Or(ev.Watcher, fencing.NoWatcher), ev.Watcher != ""
	}
	return g.WatchesSBD != was
}

// addressedSlot returns the SBD slot to which fence devices write the poison pills for this node. It returns "" if
// no device sends poison pills to this node. If the devices use different slots, the result lists all those slots
// in one string. That string deliberately does not match the slot of any SBD watcher.
func (g *Guard) addressedSlot() string {
	if !sendsPills(document.Section(g.Root, "resources")) {
		return ""
	}
	var slots []string
	for _, d := range slices.Concat(fencing.Levels(g.Root, fencing.Registered(g.Root, g.Now.Wall, g.Cfg.Name), g.Cfg.Name)...) {
		if can, _ := d.Targets(g.Cfg.Name); !can || !fencing.SendsPills(d.Agent) {
			continue
		}
		slot := cmp.Or(d.Params["plug"], d.Params["port"])
		if slot == "" || strings.EqualFold(slot, "dynamic") {
			slot = d.Options.Port(g.Cfg.Name)
		}
		slots = append(slots, strings.ToLower(slot))
	}
	slices.Sort(slots)
	return strings.Join(slices.Compact(slots), " and ")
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
