// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// This file checks the fence devices periodically. Each node asks every device that it may run for the
// status of every target, one request at a time, and stores the answers in one node attribute per device.

const (
	timerProve = "prove"
	// minCheckDelay is the minimum time between a join or a change of a fence device and the next check of the
	// devices. Each node adds its own offset of up to minCheckDelay. The offsets keep the nodes from checking at
	// the same time, because many devices accept only one session at once.
	minCheckDelay = time.Minute
	// recheckSpread is the longest of the offsets for a check that an administrator is waiting for.
	recheckSpread = 8 * time.Second
	maxWhy        = 200
)

type deviceChecker struct {
	due     time.Duration     // when the timer expires, or 0
	next    time.Duration     // when the next round is due if nothing changes
	subject string            // the devices and targets of the last round
	round   []step.CheckFence // the remaining checks; the first one is running
	proofs  map[string]fencing.Proof
	// requested is set if an administrator has asked for a round that has not started yet.
	requested bool
}

// scheduleDeviceChecks sets the timer for the next round of fence device checks. When the timer
// expires, a round starts only if one is due or the devices have changed.
func (l *Node) scheduleDeviceChecks() {
	soon := min(l.Options.Duration("fencing-check-interval"), minCheckDelay)
	delay, spread := soon, soon
	if l.prover.requested && len(l.prover.round) == 0 {
		delay, spread = 0, min(soon, recheckSpread)
	}
	at := l.Now.Mono + delay + spread*time.Duration(l.Cfg.Self*5%16)/16
	if p := &l.prover; soon > 0 && l.Options.Bool("stonith-enabled") && (p.due == 0 || at < p.due) {
		p.due = at
		l.Emit(step.SetTimer{Name: timerProve, At: at})
	}
}

// recheckDevices starts a round of checks within seconds, if the resource is a fence device. An administrator who has
// repaired a device can thus see the result by cleaning up the device.
func (l *Node) recheckDevices(resource string) {
	if slices.ContainsFunc(l.Devices(l.name), func(d fencing.Device) bool { return d.ID == resource }) {
		l.prover.requested = true
		l.scheduleDeviceChecks()
	}
}

func (l *Node) startDeviceChecks() {
	p := &l.prover
	p.due = 0
	if p.requested && len(p.round) == 0 {
		p.requested, p.next = false, 0
	}
	l.scheduleDeviceChecks()
	if p.due == 0 || len(p.round) > 0 || l.joined == 0 {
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
			d := l.deviceForCheck(d, target)
			if can, _ := d.Targets(target); can && !d.Banned[l.name] && d.Agent != fencing.WatchdogAgent {
				round = append(round, step.CheckFence{Device: d, Target: target})
				fmt.Fprintln(&subject, d.ID, d.Agent, d.Params, target, l.checkKey(d, target))
			}
		}
	}
	if subject.String() != p.subject || l.Now.Mono >= p.next {
		p.round, p.subject, p.proofs = round, subject.String(), map[string]fencing.Proof{}
		p.next = l.Now.Mono + l.Options.Duration("fencing-check-interval")
		l.checkNext()
	}
}

// deviceForCheck returns a device with the parameters for its check. Quorate's SBD agent also gets the timeout of a
// fencing, because only the agent can compare it with the msgwait that is stored on the disks.
func (l *Node) deviceForCheck(d fencing.Device, target string) fencing.Device {
	if d.Agent != "fence_quorate_sbd" {
		return d
	}
	action := l.Options.Text("stonith-action")
	for _, level := range fencing.Levels(l.Root, l.Devices(l.name), target) {
		if len(level) > 1 && slices.ContainsFunc(level, func(o fencing.Device) bool { return o.ID == d.ID }) {
			action = "off" // Such a level switches each device off, and later on again.
		}
	}
	timeout := d.Options.Timeout(action, l.Options.Duration("stonith-timeout"))
	params := map[string]string{"fencing_timeout": fmt.Sprintf("%dms", timeout.Milliseconds())}
	maps.Copy(params, d.Params)
	d.Params = params
	return d
}

func (l *Node) isGuest(name string) bool {
	holders := l.Holders(name)
	return len(holders) > 0 && document.Get(l.HistoryOf(holders[0].UUID(), name), "container") != ""
}

// checkNext starts the next fence device check. It skips the remaining checks of the current round if a fencing
// operation is in progress, because that operation needs the devices. So does the search for evidence about a silent
// member.
func (l *Node) checkNext() {
	p := &l.prover
	if l.isFencingPending() || l.inquiry.HasSilence() {
		p.round, p.next = nil, 0
	}
	if len(p.round) > 0 {
		l.Emit(p.round[0])
	} else if p.requested {
		l.scheduleDeviceChecks()
	}
}

// FenceChecked handles the result of a device check.
func (l *Node) FenceChecked(err error) {
	p := &l.prover
	done, proof := p.round[0], fencing.Proof{At: l.Now.Wall.Unix()}
	l.noteCheckForEvidence(done, err)
	if err := cmp.Or(l.checkKey(done.Device, done.Target), err); err != nil {
		proof.Why = fmt.Sprintf("%.*s", maxWhy, err.Error())
		proof.Foreign = fencing.CauseOf(err) == fencing.NotItsTarget
		if !proof.Foreign {
			l.Log(step.Warn, "the check of a fence device failed", "device", done.Device.ID, "target", done.Target, "why", proof.Why)
		}
	}
	p.round, p.proofs[done.Target] = p.round[1:], proof
	if len(p.round) == 0 || p.round[0].Device.ID != done.Device.ID {
		l.Emit(step.Attr{
			Token: l.NextToken(),
			Up:    cib.AttrUpdate{Node: l.name, Name: status.ProofPrefix + done.Device.ID, Value: fencing.ProofText(p.proofs)},
		})
		clear(p.proofs)
	}
	l.checkNext()
}
