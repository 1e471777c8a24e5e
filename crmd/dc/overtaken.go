// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
)

// A fencing proves nothing if its target boots and joins while the agent is running, so the DC repeats it. If the
// machine boots faster than the agent acts, each repetition switches off the boot that the previous one has caused.
// When a repetition is overtaken too, the DC therefore pauses for as long as that repetition took. That was enough time
// for the node to return, and a node that returns needs no fencing. Its resources stay blocked during the pause.

// An overtakenFencing describes the repetitions of a fencing whose result came too late to count.
type overtakenFencing struct {
	isRepeating bool
	repeatedAt  time.Duration
	pauseUntil  time.Duration
}

// overtakenFencings holds an entry for each lowercase target whose fencing has been overtaken.
type overtakenFencings map[string]*overtakenFencing

// noteResult records the end of a fencing. The fencing was overtaken if the devices have succeeded, but the target may
// have returned since the order. A withdrawn result names a device only in that case.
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
		f.isRepeating = false // The duration of a failed attempt says nothing about how long the node takes to return.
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

// keepOnly forgets all targets except those that still have to be fenced.
func (o overtakenFencings) keepOnly(needsFencing func(target string) bool) {
	maps.DeleteFunc(o, func(target string, _ *overtakenFencing) bool { return !needsFencing(target) })
}
