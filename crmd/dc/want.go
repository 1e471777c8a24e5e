// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/transition"
)

// A cycle is what the DC knows of computing and carrying out. One computation is
// under way at a time. What happens meanwhile asks for the next one; only where
// its answer could do harm is it void.
type cycle struct {
	uuid string // names this DC's transitions
	last int    // number of the last transition

	wanted   bool // a computation is
	why      string
	since    time.Duration // when it was first wanted
	deferred time.Duration // when a failure that repeats itself asks for one, 0 for none

	computing step.Token // under way, 0 for none
	void      bool       // its answer is for a state that is past
	voids     int        // computations in a row that were void
	shown     *run       // the run that it was computed beside, nil for none
	notBefore time.Duration
	run       *run

	progress map[string]time.Duration // by node name: when its executor last ended an action
	overdue  map[string]bool          // transition keys of inherited operations that had no result in time
}

// want asks for a computation.
func (d *Controller) want(why string) {
	if !d.te.wanted {
		d.te.wanted, d.te.why, d.te.since = true, why, d.Now.Mono
		if delay := d.Options.Duration("transition-delay"); delay > 0 {
			d.te.notBefore = max(d.te.notBefore, d.Now.Mono+delay)
		}
	}
}

// void asks for a computation, and for nobody to act on the present one: quorum or
// membership are others now.
func (d *Controller) void(why string) {
	if d.te.computing != 0 && !d.te.void {
		d.te.void = true
		d.te.voids++
		d.Emit(step.StopCompute{})
	}
	d.abort(why)
}

// reconfigured does the same for another configuration, unless that has been the fate of
// the computations before: a plan for the configuration of a moment ago is no worse than
// one that is being carried out when a change comes, and the next one follows at once.
func (d *Controller) reconfigured(why string) {
	if d.te.voids >= maxVoids {
		d.abort(why)
		return
	}
	d.void(why)
}

// abort asks for a computation, and for nothing new to start until there is one.
func (d *Controller) abort(why string) {
	d.want(why)
	r := d.te.run
	if r == nil || r.lost {
		return
	}
	if r.aborted == "" {
		r.aborted = why
		d.Log(step.Info, "transition aborted", "transition", r.id, "why", why)
	}
	d.Emit(step.Abort{Abort: transition.Abort{Priority: transition.Infinity, Follow: transition.FollowRestart, Why: why}})
}

// armRecheck computes again after cluster-recheck-interval, or when the policy
// engine said that something will change by itself.
func (d *Controller) armRecheck() {
	wait := d.Options.Duration("cluster-recheck-interval")
	if !d.recheckBy.IsZero() {
		if until := d.recheckBy.Sub(d.Now.Wall) + recheckFloor; wait == 0 || until < wait {
			wait = max(until, recheckFloor)
		}
	}
	if wait > 0 {
		d.Emit(step.SetTimer{Name: timerRecheck, At: d.Now.Mono + wait})
	}
}
