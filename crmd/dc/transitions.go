// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// The transitions type runs the scheduler and executes its graphs. Only one scheduler run is in progress at a time. If
// an event arrives during a run, the DC runs the scheduler again afterward. The DC cancels the current run only if its
// outdated plan could do harm.
type transitions struct {
	*view.Cluster
	claims   *claims
	unpacked *unpacked
	fencer   *fencer
	joins    *joins
	reprobes *reprobes
	states   *nodeStates
	warnings *warnings
	writer   *writer

	uuid string // identifies this DC's transitions
	last int    // the number of the last transition
	run  *run   // the transition in progress, or nil
	// outdated is the highest transition number that is known to be outdated. A transition is
	// outdated if the scheduler's input has changed since the transition was planned.
	outdated int

	pending   bool          // a scheduler run has been requested
	why       string        // the reason for the requested scheduler run
	since     time.Duration // when the scheduler run was first requested
	deferred  time.Duration // when the backoff of a repeated failure ends, or 0
	notBefore time.Duration // the earliest time for the next scheduler run
	recheckBy time.Time     // when the scheduler expects its result to change, or zero
	recheckAt time.Duration // when the next periodic scheduler run is due, or 0
	starts    plannedStarts

	terminated int              // the number of consecutive transitions that were not aborted but could not run all actions
	followUps  map[string][]int // for each resource, the recent transitions in which it has caused a follow-up run
	followUpAt time.Duration    // the latest time for the next call of scheduleFollowUp to request a run, or 0 if none is needed

	computing  step.Token // the scheduler run in progress, or 0
	stale      bool       // the scheduler run in progress was canceled
	staleRuns  int        // the number of consecutive canceled runs
	concurrent *run       // the transition that was running when the scheduler run began, or nil

	settled    bool // some DC has run the scheduler since the cluster started
	distrusted bool // at the last check, the DC's CIB was possibly outdated
	released   bool // this node was told to shut down, so it makes no more decisions

	progress map[string]time.Duration    // when each node's executor last finished an action, by node name
	overdue  map[string]bool             // transition keys of inherited operations that timed out
	removals map[string]removal          // expected removals of history, by transition key
	failures map[string]int              // failure attributes that are being written
	watched  func(attribute string) bool // reports whether decisions depend on an attribute; built on demand
	backoff  backoff

	failedProbes map[failedProbe]time.Duration // when the result of each recently failed probe arrived
}

func newTransitions(c *view.Cluster) *transitions {
	return &transitions{
		Cluster:   c,
		settled:   c.Settled,
		followUps: map[string][]int{},
		removals:  map[string]removal{},
		failures:  map[string]int{},
		backoff:   backoff{},

		failedProbes: map[failedProbe]time.Duration{},
	}
}

// isIdle reports whether no scheduler run or transition is in progress or requested.
func (t *transitions) isIdle() bool {
	return t.run == nil && !t.pending && t.deferred == 0 && t.computing == 0
}

// isPending reports whether a scheduler run has been requested.
func (t *transitions) isPending() bool { return t.pending }

// isComputing reports whether a scheduler run is in progress.
func (t *transitions) isComputing() bool { return t.computing != 0 }

// hasComputed reports whether any DC has run the scheduler since the cluster started.
func (t *transitions) hasComputed() bool { return t.settled }

// lastID returns the number of the last transition.
func (t *transitions) lastID() int { return t.last }

// forgetWatched discards the set of watched attributes after a configuration change.
func (t *transitions) forgetWatched() { t.watched = nil }
