// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/evidence"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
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

// An Inquiry asks the fence devices whether a silent member is gone.
type Inquiry struct {
	*view.Cluster
	evidence.Inquiry

	prepareAt    time.Duration // when the running members are next asked about, or 0
	fencing      string        // the result of [evidence.Fencing], or "" before the CIB has been read
	useOfDevices func() (isBusy bool, fenced []string)
}

// configureEvidence handles a possible change of the configuration.
func (q *Inquiry) configureEvidence() {
	if now := evidence.Fencing(q.Root, q.Options); q.Root != nil && now != q.fencing {
		q.fencing = now
		q.Emit(step.AnnounceFencing{Value: now})
	}
	q.PrepareEvidence()
}

// OnSilences handles a change in the list of silent members.
func (q *Inquiry) OnSilences(ev step.Silences) {
	q.SetSilences(q.Now.Mono, ev.Members)
	q.PrepareEvidence()
	q.updateInquiry()
}

// OnEvidenceAnswer handles a fence device's answer to a query for evidence.
func (q *Inquiry) OnEvidenceAnswer(ev step.EvidenceAnswer) {
	for _, a := range q.Answered(q.situation(), ev) {
		q.Emit(a)
	}
	q.updateInquiry()
}

// PrepareEvidence schedules the queries that show whether the devices know the running members as on. Call it when the
// ring, its timeouts or the fence devices may have changed.
func (q *Inquiry) PrepareEvidence() {
	delay := prepareDelay
	if members := q.ringMembers(); len(members) > 0 && members[0].ID == q.Cfg.Self {
		delay /= 2
	}
	q.prepareEvidenceIn(delay)
}

func (q *Inquiry) prepareEvidenceIn(delay time.Duration) {
	if q.wantsPowerEvidence() && q.prepareAt == 0 && !q.HasSilence() {
		q.prepareAt = q.Now.Mono + delay
		q.Emit(step.SetTimer{Name: timerInquiry, At: q.prepareAt})
	}
}

func (q *Inquiry) wantsPowerEvidence() bool {
	return q.Root != nil && max(q.Timeouts.Token, q.Timeouts.Consensus) >= longRingTimeout &&
		q.fencing == messaging.FencingAll && q.Options.Bool("power-off-evidence")
}

func (q *Inquiry) updateInquiry() {
	if q.HasSilence() || q.Now.Mono >= q.prepareAt {
		q.prepareAt = 0
	}
	s := q.situation()
	actions, next := q.Update(s)
	for _, a := range actions {
		q.Emit(a)
	}
	if next > 0 {
		q.Emit(step.SetTimer{Name: timerInquiry, At: next})
	} else if !s.MayAsk || s.IsFencing || !s.MayPrepare {
		q.prepareEvidenceIn(prepareRetry)
	}
}

// yieldToFencing stops the queries for evidence as soon as any node has been told to run a fence device.
func (q *Inquiry) yieldToFencing() {
	if q.IsAsking() {
		if isBusy, _ := q.useOfDevices(); isBusy {
			q.updateInquiry()
		}
	}
}

func (q *Inquiry) situation() evidence.Situation {
	isBusy, fenced := q.useOfDevices()
	hasCurrentDevices := q.Root != nil && !q.Stale
	var devices []fencing.Device
	return evidence.Situation{
		Now:        q.Now.Mono,
		Self:       q.Cfg.Self,
		Members:    q.ringMembers(),
		MayAsk:     hasCurrentDevices && q.fencing == messaging.FencingAll && !q.IsLeaving && !q.IsFenced,
		IsFencing:  isBusy,
		MayPrepare: q.wantsPowerEvidence() && q.prepareAt == 0 && q.HasJoined && !q.Fences.IsPending(""),
		Fenced:     fenced,
		NewToken:   q.NextToken,
		Sources: func(target string) evidence.Sources {
			if devices == nil {
				devices = q.Devices(q.Cfg.Name)
			}
			return q.enabledSources(evidence.SourcesOf(q.Root, devices, target))
		},
	}
}

func (q *Inquiry) enabledSources(s evidence.Sources) evidence.Sources {
	if !q.Options.Bool("power-off-evidence") {
		s.Power = nil
	}
	if !q.Options.Bool("crash-dump-evidence") {
		s.Dump = nil
	}
	return s
}

func (q *Inquiry) ringMembers() (members []evidence.Member) {
	for _, n := range q.Quorum.Nodes {
		if p := q.Peers.Find(n.ID); n.Member && p != nil && p.Name != "" {
			members = append(members, evidence.Member{
				ID: n.ID, Name: p.Name, Votes: n.Votes, JoinedRing: n.JoinedRing, HasController: p.Online(),
			})
		}
	}
	return members
}

// noteCheckForEvidence passes the result of a periodic device check on to the inquiry.
func (q *Inquiry) noteCheckForEvidence(check step.CheckFence, err error) {
	for _, m := range q.ringMembers() {
		if strings.EqualFold(m.Name, check.Target) {
			q.Checked(check.Device, m, err)
		}
	}
}
