// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package devices

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// An unfencing must not give the disks back to a resource that may have been recovered elsewhere. It therefore needs an open
// round, and a target that holds nothing that requires unfencing, or that still has its disks.

// whyNotSwitchOn returns why an "on" job could undo a fencing, or "". A client may always switch on the only outlet of a node,
// or restore the access of a member that holds nothing.
func (r *Runner) whyNotSwitchOn(j *job) string {
	target := r.MachineNamed(j.Job.Target)
	switch {
	case r.Fences.TakesDown(j.Job.Target):
		return j.Job.Target + " is being fenced"
	case j.Job.IsPlanned() && !r.Roll.IsPresent(target):
		return j.Job.Target + " has not joined, so its resources are unknown"
	case j.level == nil, r.Roll.IsOpen() && !r.Roll.IsSpoiled() && r.MayRunResources():
		return ""
	case j.Job.IsPlanned():
	case r.Roll.IsPresent(target) && len(r.Roll.Holds(target)) == 0, !fencing.CutsOff(j.level) && len(j.level) == 1:
		return ""
	}
	return "another partition might have fenced " + j.Job.Target + "; restore quorum, " +
		"start the absent nodes or confirm that they are down, and then try again"
}

// oldCopyOn returns a resource on the named node that requires unfencing, or "".
func (r *Runner) oldCopyOn(name string) string {
	for _, h := range r.Roll.Holds(r.MachineNamed(name)) {
		conf := r.Configuration().FindResource(status.StripInstance(h.Resource), status.MatchBasename)
		if conf == nil || conf.Is(status.NeedsUnfencing) {
			return h.Resource
		}
	}
	return ""
}

// checkOldCopies asks the devices of an unfencing whether its target still has the disks, if it holds a resource that needs
// them. It reports whether the job has to wait for answers.
func (r *Runner) checkOldCopies(j *job) bool {
	return j.query == 0 && r.oldCopyOn(j.Job.Target) != "" && r.ask(j, j.Job.Target)
}

// checkOwnAccess asks the devices of a storage fencing whether this node still has its disks, if the target may be fencing
// this partition too. Both sides could otherwise win, and unfence themselves. It reports whether the job has to wait.
func (r *Runner) checkOwnAccess(j *job) bool {
	return j.query == 0 && j.MayCutOff && r.MayHaveRivals() && r.Peers.ByName(j.Job.Target) != nil && r.ask(j, r.Cfg.Name)
}

func (r *Runner) ask(j *job, about string) bool {
	j.query = r.NextToken()
	devices := j.level
	if about == r.Cfg.Name && j.Job.Action != "on" {
		devices = unfencingDevices(r.Cluster)
	}
	for _, d := range devices {
		if d.Unfences && !d.Banned[r.Cfg.Name] {
			j.queries++
			r.Emit(step.CheckAccess{Token: j.query, Device: d, Target: about})
		}
	}
	return j.queries > 0
}

func (r *Runner) noteAccessOfJob(ev step.AccessChecked) {
	at := slices.IndexFunc(r.jobs, func(j *job) bool { return j.queries > 0 && j.query == ev.Token })
	if at < 0 {
		return
	}
	j := r.jobs[at]
	switch j.queries--; {
	case j.Job.Action != "on" && ev.IsCutOff:
		r.fail(j, fmt.Errorf("%s is itself cut off from the disks of device %s, so %s may have won the race; "+
			"if that node is off, run stonith_admin --confirm %[3]s", r.Cfg.Name, ev.Device, j.Job.Target))
	case j.Job.Action == "on" && (ev.IsCutOff || ev.Err != nil):
		r.fail(j, withdrawn(fmt.Sprintf("%s is still active on %s and must not regain access to the disks; "+
			"stop the resource on that node, or reboot the node", cmp.Or(r.oldCopyOn(j.Job.Target), "a resource"), j.Job.Target)))
	}
}
