// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// Each node asks each device that it may run for the state of each target, one question at a
// time, and notes the answers in an attribute for each device.

const (
	timerProve = "prove"
	// proveSoon is waited after a join or a change of the devices, and up to as long again, so
	// that nodes do not ask at once: many devices take one session.
	proveSoon = time.Minute
	maxWhy    = 200
)

type prover struct {
	due     time.Duration     // of the timer, 0 for none
	next    time.Duration     // of the next round, if nothing changes
	subject string            // the devices and targets of the last one
	round   []step.CheckFence // the first is under way
	proofs  map[string]fencing.Proof
}

// proveLater has the devices looked at soon; they are asked if they are others than before.
func (l *Node) proveLater() {
	soon := min(l.Options.Duration("fencing-check-interval"), proveSoon)
	at := l.Now.Mono + soon + soon*time.Duration(l.Cfg.Self*5%16)/16
	if p := &l.prover; soon > 0 && l.Options.Bool("stonith-enabled") && (p.due == 0 || at < p.due) {
		p.due = at
		l.Emit(step.SetTimer{Name: timerProve, At: at})
	}
}

func (l *Node) prove() {
	p := &l.prover
	p.due = 0
	if l.proveLater(); p.due == 0 || len(p.round) > 0 || l.joined == 0 {
		return
	}
	var targets []string
	for state := range document.Children(document.Section(l.Root, "status"), "node_state") {
		if name := document.Get(state, "uname"); document.Get(state, "in_ccm") == "true" && name != l.name && !l.isGuest(name) {
			targets = append(targets, name)
		}
	}
	var round []step.CheckFence
	var subject strings.Builder
	for _, d := range l.Devices(l.name) {
		for _, target := range targets {
			if can, _ := d.Targets(target); can && !d.Banned[l.name] && d.Agent != fencing.WatchdogAgent {
				round = append(round, step.CheckFence{Device: d, Target: target})
				fmt.Fprintln(&subject, d.ID, d.Agent, d.Params, target)
			}
		}
	}
	if subject.String() != p.subject || l.Now.Mono >= p.next {
		p.round, p.subject, p.proofs = round, subject.String(), map[string]fencing.Proof{}
		p.next = l.Now.Mono + l.Options.Duration("fencing-check-interval")
		l.checkNext()
	}
}

func (l *Node) isGuest(name string) bool {
	holders := l.Holders(name)
	return len(holders) > 0 && document.Get(l.HistoryOf(holders[0].UUID(), name), "container") != ""
}

// checkNext leaves the devices alone while they are needed.
func (l *Node) checkNext() {
	p := &l.prover
	if slices.ContainsFunc(l.Fences.History(""), func(e fencing.Event) bool { return e.State == fencing.StatePending }) {
		p.round, p.next = nil, 0
	}
	if len(p.round) > 0 {
		l.Emit(p.round[0])
	}
}

// FenceChecked takes in how the check of a device ended.
func (l *Node) FenceChecked(err error) {
	p := &l.prover
	done, proof := p.round[0], fencing.Proof{At: l.Now.Wall.Unix()}
	if err != nil {
		proof.Why = fmt.Sprintf("%.*s", maxWhy, err.Error())
		if proof.Foreign = fencing.CauseOf(err) == fencing.NotItsTarget; !proof.Foreign {
			l.Log(step.Warn, "a fence device fails its check", "device", done.Device.ID, "target", done.Target, "why", proof.Why)
		}
	}
	p.round, p.proofs[done.Target] = p.round[1:], proof
	if len(p.round) == 0 || p.round[0].Device.ID != done.Device.ID {
		l.Emit(step.Attr{Token: l.NextToken(), Up: cib.AttrUpdate{Node: l.name, Name: status.ProofPrefix + done.Device.ID, Value: fencing.ProofText(p.proofs)}})
		clear(p.proofs)
	}
	l.checkNext()
}
