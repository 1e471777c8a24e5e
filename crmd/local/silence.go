// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/evidence"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// This file connects the node to package evidence, which looks for proof that a silent member is gone.

const (
	timerInquiry = "inquiry"
	// prepareDelay is how long after a change of the ring or the configuration the devices are asked about the running
	// members. The first member waits half as long, so that it does not compete with the node that asks about it.
	prepareDelay = 2 * time.Second
	// prepareRetry is how long those queries are postponed by a fencing.
	prepareRetry = 5 * time.Second
	// longRingTimeout is the ring timeout from which evidence saves enough time to be worth those queries.
	longRingTimeout = 3 * time.Second
)

type silenceInquiry struct {
	evidence.Inquiry
	prepareAt time.Duration // when the running members are next asked about, or 0
	fencing   string        // the result of [evidence.Fencing], or "" before the CIB has been read
}

// configureEvidence handles a possible change of the configuration.
func (l *Node) configureEvidence() {
	if now := evidence.Fencing(l.Root, l.Options); l.Root != nil && now != l.inquiry.fencing {
		l.inquiry.fencing = now
		l.Emit(step.AnnounceFencing{Value: now})
	}
	l.PrepareEvidence()
}

// OnSilences handles a change in the list of silent members.
func (l *Node) OnSilences(ev step.Silences) {
	l.inquiry.SetSilences(l.Now.Mono, ev.Members)
	l.PrepareEvidence()
	l.updateInquiry()
}

// noteAnswer passes a fence device's answer on to the inquiry.
func (l *Node) noteAnswer(ev step.EvidenceAnswer) {
	for _, a := range l.inquiry.Answered(l.situation(), ev) {
		l.Emit(a)
	}
}

// PrepareEvidence schedules the queries that show whether the devices know the running members as on. Call it when the
// ring, its timeouts or the fence devices may have changed.
func (l *Node) PrepareEvidence() {
	delay := prepareDelay
	if members := l.ringMembers(); len(members) > 0 && members[0].ID == l.Cfg.Self {
		delay /= 2
	}
	l.prepareEvidenceIn(delay)
}

func (l *Node) prepareEvidenceIn(delay time.Duration) {
	if q := &l.inquiry; l.wantsPowerEvidence() && q.prepareAt == 0 && !q.HasSilence() {
		q.prepareAt = l.Now.Mono + delay
		l.Emit(step.SetTimer{Name: timerInquiry, At: q.prepareAt})
	}
}

func (l *Node) wantsPowerEvidence() bool {
	return l.Root != nil && max(l.Timeouts.Token, l.Timeouts.Consensus) >= longRingTimeout &&
		l.inquiry.fencing == messaging.FencingAll && l.Options.Bool("power-off-evidence")
}

func (l *Node) updateInquiry() {
	q := &l.inquiry
	if q.HasSilence() || l.Now.Mono >= q.prepareAt {
		q.prepareAt = 0
	}
	s := l.situation()
	actions, next := q.Update(s)
	for _, a := range actions {
		l.Emit(a)
	}
	if next > 0 {
		l.Emit(step.SetTimer{Name: timerInquiry, At: next})
	} else if !s.MayAsk || s.IsFencing || !s.MayPrepare {
		l.prepareEvidenceIn(prepareRetry)
	}
}

// yieldToFencing stops the queries for evidence as soon as any node has been told to run a fence device.
func (l *Node) yieldToFencing() {
	if l.inquiry.IsAsking() {
		if isBusy, _ := l.useOfDevices(); isBusy {
			l.updateInquiry()
		}
	}
}

// useOfDevices reports whether a fence agent may be running on any node. It also returns the targets of this node's
// successful runs whose results the ring has not delivered. A run that is waiting on this node is ignored, because
// the answer to a query could end its delay.
func (l *Node) useOfDevices() (isBusy bool, fenced []string) {
	own := l.Fences.OwnRuns(l.Now.Mono)
	isWaiting := func(id string) bool {
		return slices.ContainsFunc(l.delayed, func(d delayedRun) bool { return d.action.Run.ID == id })
	}
	isBusy = slices.ContainsFunc(own, func(r fencing.RunReport) bool { return !r.Succeeded && !isWaiting(r.ID) })
	for _, open := range l.Fences.OpenRuns(l.Now.Mono) {
		if slices.ContainsFunc(own, func(r fencing.RunReport) bool { return r.ID == open.ID && r.Succeeded }) {
			fenced = append(fenced, open.Target)
		} else if !isWaiting(open.ID) {
			isBusy = true
		}
	}
	return isBusy, fenced
}

func (l *Node) situation() evidence.Situation {
	isBusy, fenced := l.useOfDevices()
	hasCurrentDevices := l.Root != nil && !l.Stale && !l.FenceConfig.ChangedAfter(l.Version)
	var devices []fencing.Device
	return evidence.Situation{
		Now:        l.Now.Mono,
		Self:       l.Cfg.Self,
		Members:    l.ringMembers(),
		MayAsk:     hasCurrentDevices && l.inquiry.fencing == messaging.FencingAll && !l.leaving && !l.fenced,
		IsFencing:  isBusy,
		MayPrepare: l.wantsPowerEvidence() && l.inquiry.prepareAt == 0 && l.joined > 0 && !l.isFencingPending(),
		Fenced:     fenced,
		NewToken:   l.NextToken,
		Sources: func(target string) evidence.Sources {
			if devices == nil {
				devices = l.Devices(l.name)
			}
			return l.enabledSources(evidence.SourcesOf(l.Root, devices, target))
		},
	}
}

func (l *Node) enabledSources(s evidence.Sources) evidence.Sources {
	if !l.Options.Bool("power-off-evidence") {
		s.Power = nil
	}
	if !l.Options.Bool("crash-dump-evidence") {
		s.Dump = nil
	}
	return s
}

func (l *Node) isFencingPending() bool {
	return slices.ContainsFunc(l.Fences.History(""), func(e fencing.Event) bool { return e.State == fencing.StatePending })
}

func (l *Node) ringMembers() (members []evidence.Member) {
	for _, n := range l.Quorum.Nodes {
		if p := l.Peers.Find(n.ID); n.Member && p != nil && p.Name != "" {
			members = append(members, evidence.Member{
				ID: n.ID, Name: p.Name, Votes: n.Votes, JoinedRing: n.JoinedRing, HasController: p.Online(),
			})
		}
	}
	return members
}

// noteCheckForEvidence passes the result of a periodic device check on to the inquiry.
func (l *Node) noteCheckForEvidence(check step.CheckFence, err error) {
	for _, m := range l.ringMembers() {
		if strings.EqualFold(m.Name, check.Target) {
			l.inquiry.Checked(check.Device, m, err)
		}
	}
}
