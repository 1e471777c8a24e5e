// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A device is the power switch that all machines are plugged into.
type device struct {
	fault string // "fails", "hangs" or "lies"
	until time.Duration
	// seenBoots records, for each pair of nodes, the boot count of one node when the other last saw it
	// in the controllers' group.
	seenBoots map[sighting]int
}

// A sighting is a pair of nodes: the node "by" has seen the node "of" in the controllers' group.
type sighting struct{ by, of *machine }

// noteControllers records that each member of the controllers' group has seen the current boot of
// every member.
func (d *device) noteControllers(members []*member) {
	if d.seenBoots == nil {
		d.seenBoots = map[sighting]int{}
	}
	for _, by := range members {
		for _, of := range members {
			if of.client.alive() {
				d.seenBoots[sighting{by.bus.m, of.bus.m}] = of.bus.m.boots
			}
		}
	}
}

var errDevice = errors.New("the power switch does not answer")

func (d *device) faultAt(now time.Duration) string {
	if now < d.until {
		return d.fault
	}
	return ""
}

func (d *device) check(now time.Duration) error {
	if fault := d.faultAt(now); fault == "fails" || fault == "hangs" {
		return errDevice
	}
	return nil
}

// runFence runs the fence agent after the delay that the request asks for. Once the agent
// has started, it acts even if the controller dies.
func (c *controller) runFence(a step.RunFence) {
	c.after(a.Run.Delay, func() {
		w, target := c.w, c.w.machine(a.Run.Target)
		answer := func(err error) {
			c.deliver(answerStream, step.FenceRan{ID: a.Run.ID, Op: a.Run.Op, Err: err})
		}
		if target == nil || a.Run.Action == "on" {
			answer(nil)
			return
		}
		run := agentStart{by: c.m, target: target, at: w.now, controller: target.controller}
		run.seenBoot = w.device.seenBoots[sighting{c.m, target}]
		fault := w.device.faultAt(w.now)
		w.logf(c.m, "the fence agent starts: %s %s %s", a.Run.Action, target.name, fault)
		w.checkFencing(c.m, target, a.Run.Op)
		w.trigger(moment{kind: "fence", node: target, peer: c.m})
		takes := w.cfg.fenceTime + w.randomBetween(0, 300*time.Millisecond)
		if fault == "hangs" || takes > a.Run.Timeout {
			w.busyUntil = max(w.busyUntil, w.now+a.Run.Timeout)
			c.after(a.Run.Timeout, func() { answer(&fencing.Failure{Cause: fencing.TimedOut, Err: errDevice}) })
			return
		}
		w.busyUntil = max(w.busyUntil, w.now+takes)
		w.after(takes, c.m.untilPowerLoss(func() {
			if fault == "fails" {
				answer(errDevice)
				return
			}
			conclusive := fault != "lies" && !w.isFencingInconclusive(run)
			w.switchOff(target, a.Run.Action, fault == "lies")
			w.onFenced(c, target, conclusive)
			answer(nil)
		}))
	})
}

// An agentStart records the situation at the start of a fence agent.
type agentStart struct {
	by, target *machine
	at         time.Duration
	controller *controller // the target's controller at that moment
	seenBoot   int         // the target's boot count as last seen by the fencing node
}

// isFencingInconclusive reports whether the cluster may doubt that the target is down, even though the
// fence agent succeeded. Doubt is possible only if the target has rejoined since the agent started. A
// rebooted target counts as rejoined once its controller is in the group, even if other daemons are
// still starting. There are two cases of doubt.
//
// In the first case, nodes other than the target have also joined or left. The current DC may then
// never have seen the fencing operation, or may have abandoned it.
//
// In the second case, the target has a new controller, so the fence agent may have acted before the
// target rebooted. The target must then be fenced again, unless the cluster is in contact with the
// target and has probed every resource there.
func (w *world) isFencingInconclusive(run agentStart) bool {
	const bootToJoin = 10 * time.Second
	m, st := run.target, &run.target.fencingStatus
	returned := st.recoveredAt > run.at || st.healthySince == 0 && m.isHealthy()
	metNewBoot := w.device.seenBoots[sighting{run.by, m}] != run.seenBoot
	if m.remote != nil || !returned && !metNewBoot {
		return false
	}
	for peer, at := range run.by.fencingStatus.peerChangedAt {
		if peer != m && at > run.at {
			return true
		}
	}
	if m.controller == run.controller && m.bootedAt <= run.at-bootToJoin {
		return false
	}
	for resource := range run.by.fencingStatus.probedAt {
		if at := st.probedAt[resource]; at <= run.at || w.now <= at+time.Second {
			return true
		}
	}
	return !m.isHealthy() || len(run.by.fencingStatus.probedAt) == 0
}

func (w *world) switchOff(target *machine, action string, lie bool) {
	w.noteNewWork()
	switch {
	case lie:
		target.fencingStatus.falselyFenced, target.fencingStatus.deception = true, lieTold
		w.noteFencingCause(target, "a device claimed to have fenced it")
	case action == "off" || !target.on && target.fencingStatus.unplugged:
		target.powerOff("it was fenced")
	default:
		target.reset("it was fenced")
	}
}
