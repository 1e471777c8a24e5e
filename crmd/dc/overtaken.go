// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
)

// A fencing is "overtaken" if its target boots and rejoins while the fence agent is still running. The result then
// does not prove that the node is down, so the DC fences the node again. If the machine boots faster than the agent
// acts, this could go on forever, with each attempt switching off a newly booted node.
//
// To end that loop, the DC pauses if the second attempt is overtaken too. The pause lasts as long as the second
// attempt took. It gives the node enough time to rejoin, and a node that has rejoined needs no fencing. The node's
// resources stay blocked during the pause.

// An overtakenFencing tracks the retries of a fencing whose target rejoined before the fence agent had finished.
type overtakenFencing struct {
	isRepeating bool
	repeatedAt  time.Duration
	pauseUntil  time.Duration
}

// overtakenFencings maps lowercase node names to their [overtakenFencing] entries.
type overtakenFencings map[string]*overtakenFencing

// noteResult records the result of a fencing, and delays the next attempt if the fencing has
// been overtaken twice in a row. A fencing is "overtaken" if the fence devices succeeded, but
// the target might have rejoined in the meantime. The event e shows this in one of two ways:
// e.Back is set, or e is withdrawn and names a device.
func (o overtakenFencings) noteResult(e fencing.Event, now time.Duration) {
	if e.Action == "on" || e.Manual() {
		return
	}
	key, isOvertaken := strings.ToLower(e.Target), e.Back || e.Withdrawn() && e.Device != ""
	switch f := o[key]; {
	case f == nil && isOvertaken:
		o[key] = &overtakenFencing{}
	case f == nil || !f.isRepeating:
	case isOvertaken:
		f.isRepeating, f.pauseUntil = false, now+(now-f.repeatedAt)
	case e.State == fencing.StateFailed:
		// Do not pause. The pause is based on the duration of the last attempt, and a failed attempt does not show how
		// long the node takes to return.
		f.isRepeating = false
	}
}

// noteRequest records that the DC has requested a fencing.
func (o overtakenFencings) noteRequest(target string, now time.Duration) {
	if f := o[strings.ToLower(target)]; f != nil && !f.isRepeating {
		f.isRepeating, f.repeatedAt = true, now
	}
}

// pause returns how long the next fencing of an absent target has to wait.
func (o overtakenFencings) pause(target string, now time.Duration) time.Duration {
	if f := o[strings.ToLower(target)]; f != nil {
		return max(f.pauseUntil-now, 0)
	}
	return 0
}

// keepOnly keeps the entries of the targets that still have to be fenced, and deletes all other entries.
func (o overtakenFencings) keepOnly(needsFencing func(target string) bool) {
	maps.DeleteFunc(o, func(target string, _ *overtakenFencing) bool { return !needsFencing(target) })
}
