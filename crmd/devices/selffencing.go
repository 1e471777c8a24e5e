// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/view"
)

// Watchdog and SBD fencing report success without an answer from the target, so they rest on the target's terms.

const confirmHint = "start the cluster on that node, or confirm that it is down with stonith_admin --confirm"

// fencesItself reports whether a job relies on its target to reset itself.
func (j *job) fencesItself() bool { return j.UsesWatchdog || j.sendsPill() }

func (j *job) sendsPill() bool {
	return slices.ContainsFunc(j.level, func(d fencing.Device) bool { return fencing.SendsPills(d.Agent) })
}

// pillWait returns how long the target of a delivered poison pill must have been absent from a ring with quorum, or 0. A node
// without its disks cannot read the pill, and keeps running while it has quorum, unless it expects rivals. It resets itself
// within msgwait of losing quorum, and the delivery has taken at least msgwait.
func (r *Runner) pillWait(j *job, n *peer.Node) time.Duration {
	if n == nil || !j.sendsPill() || r.Terms.Of(strings.ToLower(n.Name)).Rivals {
		return 0
	}
	return j.actedAt - j.beganAt
}

// checkTerms returns an error if a job relies on a reset that its target has not promised.
func (r *Runner) checkTerms(j *job) error {
	if j.Job.Action == "on" && !j.UsesWatchdog {
		return nil
	}
	for _, d := range j.level {
		why := whyNoSelfFencing(r.Cluster, d, j.Job.Target)
		switch n := r.Peers.ByName(j.Job.Target); {
		case why != "" || n == nil || d.Agent != fencing.WatchdogAgent && !fencing.SendsPills(d.Agent):
		case j.Job.Action == "on":
			why = "watchdog fencing cannot unfence a node"
		case !j.Job.IsPlanned() && (n.HasExited || j.Phase == fencing.Waiting && r.Roll.IsDown(view.Machine(n))):
			// The terms hold only while the node has resources, but a client may need a real reset.
			why = n.Name + " does not run its cluster stack, so it will not reset itself; switch it off, and run stonith_admin --confirm " + n.Name
		case !n.Ring && !r.Quorum.Quorate && !r.Terms.Of(strings.ToLower(n.Name)).Rivals && j.Phase == fencing.Waiting:
			why = r.Cfg.Name + " has no quorum, so it cannot rely on " + n.Name + " to reset itself: " +
				"restore quorum, or switch that node off and confirm that it is down with stonith_admin --confirm"
		}
		if why != "" {
			return &fencing.Failure{Cause: fencing.NotItsTarget, Err: errors.New(why)}
		}
	}
	return nil
}

// whyNoSelfFencing returns why a watchdog or SBD device cannot fence a target. It returns "" for any other device. A remote
// node has no terms, and is assumed to run the sbd daemon.
func whyNoSelfFencing(c *view.Cluster, d fencing.Device, target string) string {
	n, promised := c.Peers.ByName(target), c.Terms.Of(strings.ToLower(target))
	switch isSelf := n != nil && n.ID == c.Cfg.Self; {
	case fencing.SendsPills(d.Agent) && n != nil && !promised.SBD && !(isSelf && c.WatchesSBD):
		return target + " is not known to watch the SBD disks. If the node is online, check SBD_DEVICE and the slot name there, " +
			"and restart quorate.target. Otherwise, " + confirmHint
	case d.Agent != fencing.WatchdogAgent:
	case n == nil || !n.Configured:
		// A node that was removed from the nodelist may still use the old one, believe that it has quorum, and feed its watchdog.
		return "watchdog fencing works only for cluster nodes, and " + target + " is not in the nodelist of corosync.conf: " +
			"if that node is down, run stonith_admin --confirm " + target
	case !guard.UsesWatchdog(c, target):
		return target + " is not in the host list of " + d.ID
	case guard.WhyWatchdogUnsafe(c) != "":
		return guard.WhyWatchdogUnsafe(c)
	case promised.Watchdog == 0 && !isSelf:
		return target + " is not known to have an armed watchdog: " + confirmHint
	}
	return ""
}

// awaitWatchdog reports whether the target's watchdog has certainly reset it. A target that is a member has heard the job's
// announcement, and has stopped feeding.
func (r *Runner) awaitWatchdog(j *job) (isDone bool, err error) {
	n := r.Peers.ByName(j.Job.Target)
	if n == nil {
		return false, r.checkTerms(j)
	}
	wait := max(fencing.WatchdogWait(r.Options), guard.ResetTime(r.Terms.Of(strings.ToLower(n.Name))))

	// A node that has stayed in the ring with active resources has evidently not been reset.
	hasSurvived := n.Ring && !n.IsAway && !j.hasLeftRing && r.Runs(n.UUID())
	switch timeout := j.steps[0].Device.Options.Timeout(j.Job.Action, j.Job.Timeout); {
	case n.Online() && n.HasRebootedSince(j.Job.BootID):
		return true, nil
	case j.absence.Set && !hasSurvived:
		return r.hasOutlasted(j, wait), nil
	case r.isBefore(j.beganAt + timeout):
		return false, nil
	}
	why := n.Name + " is still in the ring, or the other nodes would not have quorum without it"
	return false, &fencing.Failure{Cause: fencing.NotItsTarget, Err: errors.New(why)}
}
