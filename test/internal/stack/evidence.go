// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// silenceDelay is how long a member must be silent before the messaging daemon lists it.
const silenceDelay = time.Second

var errQueryStopped = errors.New("the query was stopped")

// A silence is a period in which a messaging daemon does not hear a member of its ring.
type silence struct {
	period   uint64
	of       *bus
	isListed bool
	isProven bool
}

// hears reports whether the daemon receives packets from the machine of another member.
func (b *bus) hears(o *bus) bool {
	return o.left || o.m.bus.running() && (o.m.side == b.m.side || o.m.side == 0 && b.m.side != 0 && b.m.receivesPackets)
}

// updateSilences begins and ends the daemon's silences after a change of processes, connectivity or rings.
func (b *bus) updateSilences() {
	if !b.w.cfg.line.has("evidence") || !b.running() || b.ring == nil {
		return
	}
	before := len(b.silences)
	b.silences = slices.DeleteFunc(b.silences, func(s *silence) bool { return b.hears(s.of) || !slices.Contains(b.ring.members, s.of) })
	if len(b.silences) != before {
		b.publishSilences()
	}
	for _, o := range b.ring.members {
		if b.hears(o) || slices.ContainsFunc(b.silences, func(s *silence) bool { return s.of == o }) {
			continue
		}
		b.w.network.periods++
		s := &silence{period: b.w.network.periods, of: o}
		b.silences = append(b.silences, s)
		b.after(silenceDelay+b.w.randomBetween(0, 300*time.Millisecond), func() {
			s.isListed = true
			b.publishSilences()
		})
	}
}

func (b *bus) publishSilences() {
	var list []messaging.Silence
	for _, s := range b.silences {
		if s.isListed {
			list = append(list, messaging.Silence{Node: s.of.m.id, Period: s.period})
		}
	}
	if c := b.m.controller; c != nil && c.alive() && c.core != nil {
		c.deliver(quorumStream, step.Silences{Members: list})
	}
}

// watchSilence sends the controller the current silences, and an empty list when the messaging daemon exits.
func (c *controller) watchSilence(b *bus) {
	if c.w.cfg.line.has("evidence") {
		b.publishSilences()
		b.onExit(func() { c.deliver(quorumStream, step.Silences{}) })
	}
}

// askEvidence reads the state of a machine's power. The answer reflects the time at which the agent starts. If the
// scenario does not use evidence, the device never answers.
func (c *controller) askEvidence(a step.AskEvidence) {
	w, d, target := c.w, c.w.cfg.device(a.Device.ID), c.w.machine(a.Target)
	mode := w.cfg.line.text("evidence", "")
	if mode == "" {
		return
	}
	if d.circuit.isStorage() {
		w.fail("G3", "a storage device was asked about the power", "%s by %s", d.name, c.m.name)
	}
	answer := step.EvidenceAnswer{Token: a.Token, Err: c.checkDevice(d), IsGone: !d.isOn(target)}
	if d.circuit.kind == "switch" {
		answer.IsGone = !target.on
	}
	takes := w.randomBetween(20*time.Millisecond, 300*time.Millisecond)
	switch isSilent := c.m.bus.ring != nil && c.m.bus.ring.stalled; {
	case d.faultAt(w.now) == "hangs" || d.faultAt(w.now) == "slow":
		takes, answer.Err = a.Timeout, errDevice
	case isSilent && mode == "late":
		takes = w.randomBetween(time.Second, slowDeviceTime)
	case isSilent && mode == "wrong":
		answer.IsGone = w.rng.IntN(4) > 0
	}
	w.logf(c.m, "the fence agent starts: status of %s with %s", target.name, d.name)
	c.queries[a.Token] = true
	c.after(takes, func() { c.answerQuery(answer) })
}

// stopAsking ends a query, unless the device is one that answers late in any case.
func (c *controller) stopAsking(tokens ...step.Token) {
	if c.w.cfg.line.text("evidence", "") == "late" {
		return
	}
	for _, token := range tokens {
		c.answerQuery(step.EvidenceAnswer{Token: token, Err: errQueryStopped})
	}
}

func (c *controller) stopAllQueries() { c.stopAsking(slices.Sorted(maps.Keys(c.queries))...) }

func (c *controller) answerQuery(answer step.EvidenceAnswer) {
	if c.queries[answer.Token] {
		delete(c.queries, answer.Token)
		c.deliver(answerStream, answer)
	}
}

// reportGone passes evidence to the messaging daemon. A new ring forms once there is evidence about every silent member.
func (c *controller) reportGone(e messaging.Evidence) {
	w, b := c.w, c.m.bus
	b.post(requestStream, func() {
		at := slices.IndexFunc(b.silences, func(s *silence) bool { return s.period == e.Period && s.of.m.id == e.Node })
		if at < 0 {
			return
		}
		s := b.silences[at]
		w.logf(c.m, "evidence about %s: %s, %s", s.of.m.name, e.Source, e.Detail)
		if s.of.alive() && w.cfg.line.text("evidence", "") != "wrong" {
			w.fail("G3", "a running node was reported as gone although no device was wrong", "%s by %s", s.of.m.name, c.m.name)
		}
		s.isProven = true
		if slices.ContainsFunc(b.silences, func(s *silence) bool { return !s.isProven }) {
			return
		}
		for _, f := range w.network.forming {
			if slices.Contains(f.members, b) && f.id.Seq == 0 {
				w.network.installAt(w.now+w.randomBetween(10*time.Millisecond, 300*time.Millisecond), f)
			}
		}
	})
}
