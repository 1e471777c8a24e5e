// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"slices"
	"time"
)

const (
	// A controller that dies crashLimit times within crashWindow is in a crash loop.
	crashLimit  = 5
	crashWindow = 30 * time.Second
	// stableAfter is how long a controller has to stay up to end a crash loop.
	stableAfter = 10 * time.Second
	// evacuationTimeout is how long an evacuation may last without progress.
	evacuationTimeout = 15 * time.Second
)

// crashHistory tracks the recent deaths of a node's controller.
type crashHistory struct {
	recent    []time.Duration // the times of the last deaths, at most crashLimit
	unjoined  int             // the number of deaths since a controller last completed a join
	grace     Mark            // when the grace period began
	startedAt time.Duration   // when the current controller entered the group
	// The field evacuation is set while the DC moves all resources off the node; see [Record.Evacuating]. It holds
	// the time at which the evacuation began, and is updated whenever the evacuation makes progress.
	evacuation Mark
	operations string // see [Record.NoteOperations]
}

func (c *crashHistory) died(now time.Duration) {
	c.beginGrace(now)
	c.unjoined++
	c.recent = append(c.recent, now)
	c.recent = slices.Delete(c.recent, 0, max(len(c.recent)-crashLimit, 0))
}

// beginGrace starts the grace period during which the DC waits for the node's controller to be restarted. Only the
// first crash after a completed join starts a grace period. Repeated crashes therefore cannot extend the period.
func (c *crashHistory) beginGrace(now time.Duration) {
	if c.unjoined == 0 {
		c.grace = MarkAt(now)
	}
}

func (c *crashHistory) joined() { c.unjoined, c.grace = 0, Mark{} }

// GrantGrace starts a grace period for a node that is in the ring, but whose controller has not been seen. A new DC
// calls this method because the node's controller might have crashed just before the DC's own controller started. The
// DC would not have seen such a crash.
func (r *Record) GrantGrace(now time.Duration) {
	if r.Is(Pending, Booting) && r.inRing {
		r.crashes.beginGrace(now)
	}
}

// GraceLeft returns how much longer the DC should wait for the node's controller to be restarted.
func (r *Record) GraceLeft(now, grace time.Duration) time.Duration {
	if !r.crashes.grace.Set || !r.inRing || !r.Is(Restarting, Pending, Booting) {
		return 0
	}
	return max(r.crashes.grace.At+grace-now, 0)
}

// GraceExpired reports whether the grace period has ended and the controller has not
// returned. It returns true only once for each period.
func (r *Record) GraceExpired(now, grace time.Duration) bool {
	if !r.Is(Restarting) || !r.crashes.grace.Set || now < r.crashes.grace.At+grace {
		return false
	}
	r.crashes.grace = Mark{}
	return true
}

// Evacuating reports whether the DC must move all resources away from the node. An evacuation is needed if the
// node's controller keeps crashing and fencing is disabled. The DC cannot simply treat the node as offline. It
// would then start the resources on other nodes while the resources were still running on the affected node.
func (r *Record) Evacuating() bool { return r.crashes.evacuation.Set }

// ExtendEvacuation restarts the timeout of the node's evacuation, if there is one.
func (r *Record) ExtendEvacuation(now time.Duration) { r.crashes.evacuation.At = now }

// NoteOperations stores a summary of the cluster's resource operations, and reports whether it differs from the
// previous summary. The caller uses this to detect progress while resources are moved off the node.
func (r *Record) NoteOperations(summary string) (changed bool) {
	changed = summary != r.crashes.operations
	r.crashes.operations = summary
	return changed
}

// CheckCrashLoop updates whether the node is in a crash loop or is being evacuated. It returns
// the time at which it must be called again. Call it also whenever the node's controller dies
// or sends an [Introduction].
//
// A crash loop begins in either of these cases:
//
//   - The controller has died at least twice without completing a join in between, and the grace period has expired.
//   - The controller has died crashLimit times within crashWindow.
//
// If fencing is disabled, crashLimit deaths within crashWindow do not begin a crash loop at once. The DC first
// evacuates the node, that is, moves all resources away. The crash loop begins only if the evacuation stops making
// progress. The evacuation is skipped if the last controller ran for longer than the grace period, because the DC then
// has enough time to manage the node between crashes.
func (r *Record) CheckCrashLoop(now, grace time.Duration, fencing bool) (next Mark) {
	c := &r.crashes
	switch {
	case r.Is(Restarting):
		neverJoins := c.unjoined > 1 && (!c.grace.Set || now >= c.grace.At+grace)
		frequent := len(c.recent) == crashLimit && now-c.recent[0] <= crashWindow &&
			c.recent[crashLimit-1] == now && c.unjoined == 1
		evacuated := r.Evacuating() && now >= c.evacuation.At+evacuationTimeout
		if neverJoins || evacuated || frequent && fencing {
			c.evacuation = Mark{}
			r.Apply(CrashLoopBegan, now)
		} else if frequent && !r.Evacuating() && now < c.startedAt+grace {
			c.evacuation = MarkAt(now)
		}
	case (r.Is(CrashLooping) || r.Evacuating()) && r.hasController() && r.identity.voted:
		if now < c.startedAt+stableAfter {
			return MarkAt(c.startedAt + stableAfter)
		}
		r.Missing, c.evacuation = Mark{}, Mark{}
		r.Apply(CrashLoopEnded, now)
	}
	return Mark{}
}
