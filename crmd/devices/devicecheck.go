// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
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

// A Checker checks the fence devices periodically.
type Checker struct {
	*view.Cluster

	keys    *keys
	inquiry *Inquiry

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
func (c *Checker) scheduleDeviceChecks() {
	soon := min(c.Options.Duration("fencing-check-interval"), minCheckDelay)
	delay, spread := soon, soon
	if c.requested && len(c.round) == 0 {
		delay, spread = 0, min(soon, recheckSpread)
	}
	at := c.Now.Mono + delay + spread*time.Duration(c.Cfg.Self*5%16)/16
	if soon > 0 && c.Options.Bool("stonith-enabled") && (c.due == 0 || at < c.due) {
		c.due = at
		c.Emit(step.SetTimer{Name: timerProve, At: at})
	}
}

// RecheckDevices starts a round of checks within seconds, if the resource is a fence device. An administrator who has
// repaired a device can thus see the result by cleaning up the device.
func (c *Checker) RecheckDevices(resource string) {
	if slices.ContainsFunc(c.Devices(c.Cfg.Name), func(d fencing.Device) bool { return d.ID == resource }) {
		c.requested = true
		c.scheduleDeviceChecks()
	}
}

func (c *Checker) startDeviceChecks() {
	c.due = 0
	if c.requested && len(c.round) == 0 {
		c.requested, c.next = false, 0
	}
	c.scheduleDeviceChecks()
	if c.due == 0 || len(c.round) > 0 || !c.HasJoined {
		return
	}
	var targets []string
	for state := range document.Children(document.Section(c.Root, "status"), "node_state") {
		if name := document.Get(state, "uname"); document.Get(state, "in_ccm") == "true" && name != c.Cfg.Name && !c.isGuest(name) {
			targets = append(targets, name)
		}
	}
	var round []step.CheckFence
	var subject strings.Builder
	for _, d := range c.Devices(c.Cfg.Name) {
		for _, target := range targets {
			d := c.deviceForCheck(d, target)
			if can, _ := d.Targets(target); can && !d.Banned[c.Cfg.Name] && d.Agent != fencing.WatchdogAgent {
				round = append(round, step.CheckFence{Device: d, Target: target})
				fmt.Fprintln(&subject, d.ID, d.Agent, d.Params, target, c.keys.checkKey(d, target))
			}
		}
	}
	if subject.String() != c.subject || c.Now.Mono >= c.next {
		c.round, c.subject, c.proofs = round, subject.String(), map[string]fencing.Proof{}
		c.next = c.Now.Mono + c.Options.Duration("fencing-check-interval")
		c.checkNext()
	}
}

// deviceForCheck returns a device with the parameters for its check. Quorate's SBD agent also gets the timeout of a
// fencing, because only the agent can compare it with the msgwait that is stored on the disks.
func (c *Checker) deviceForCheck(d fencing.Device, target string) fencing.Device {
	if d.Agent != "fence_quorate_sbd" {
		return d
	}
	action := c.Options.Text("stonith-action")
	for _, level := range fencing.Levels(c.Root, c.Devices(c.Cfg.Name), target) {
		if len(level) > 1 && slices.ContainsFunc(level, func(o fencing.Device) bool { return o.ID == d.ID }) {
			action = "off" // Such a level switches each device off, and later on again.
		}
	}
	timeout := d.Options.Timeout(action, c.Options.Duration("stonith-timeout"))
	params := map[string]string{"fencing_timeout": fmt.Sprintf("%dms", timeout.Milliseconds())}
	maps.Copy(params, d.Params)
	d.Params = params
	return d
}

func (c *Checker) isGuest(name string) bool {
	holders := c.Holders(name)
	return len(holders) > 0 && document.Get(c.HistoryOf(holders[0].UUID(), name), "container") != ""
}

// checkNext starts the next fence device check. It skips the remaining checks of the current round if a fencing
// operation is in progress, because that operation needs the devices. So does the search for evidence about a silent
// member.
func (c *Checker) checkNext() {
	if c.Fences.IsPending("") || c.inquiry.HasSilence() {
		c.round, c.next = nil, 0
	}
	if len(c.round) > 0 {
		c.Emit(c.round[0])
	} else if c.requested {
		c.scheduleDeviceChecks()
	}
}

// FenceChecked handles the result of a device check.
func (c *Checker) FenceChecked(err error) {
	done, proof := c.round[0], fencing.Proof{At: c.Now.Wall.Unix()}
	if why := whyNoSelfFencing(c.Cluster, done.Device, done.Target); why != "" {
		err = errors.New(why) // The device could not fence that target even if the check succeeded.
	}
	c.inquiry.noteCheckForEvidence(done, err)
	if err := cmp.Or(c.keys.checkKey(done.Device, done.Target), err); err != nil {
		proof.Why = fmt.Sprintf("%.*s", maxWhy, err.Error())
		proof.Foreign = fencing.CauseOf(err) == fencing.NotItsTarget
		if !proof.Foreign {
			c.Log(step.Warn, "the check of a fence device failed", "device", done.Device.ID, "target", done.Target, "why", proof.Why)
		}
	}
	c.round, c.proofs[done.Target] = c.round[1:], proof
	if len(c.round) == 0 || c.round[0].Device.ID != done.Device.ID {
		c.Emit(step.Attr{
			Token: c.NextToken(),
			Up:    cib.AttrUpdate{Node: c.Cfg.Name, Name: status.ProofPrefix + done.Device.ID, Value: fencing.ProofText(c.proofs)},
		})
		clear(c.proofs)
	}
	c.checkNext()
}
