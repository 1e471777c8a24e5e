// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// A rebooted machine can be back in the ring before its fence agent answers. Its controller normally follows and reports
// a new boot ID. But the controller may be delayed or disabled, and the node then cannot prove that it has rebooted.
// Fencing it again would lead to the same state, without end.
//
// The node's absence therefore confirms a report no matter which of the two comes first. This accepts no more than a
// quicker answer would: a report that arrives during the absence is confirmed at once, and nothing can be started on the
// node afterward while it has no controller.

// updateReturn tracks when the node was last known to be out of the ring. The time is unset if the node has had a
// controller since then, or if this controller cannot tell.
func (r *Record) updateReturn(in Input, now time.Duration) {
	switch in {
	case RingEntered, RingReentered, ControllerUnreachable:
		if !r.hasController() {
			r.returned = MarkAt(now)
		}
	case ControllerJoined, GroupLost:
		r.returned = Mark{}
	}
}

// returnConfirms returns the time from which the node's return to the ring confirms a report, provided that no
// controller appears until then. The result is unset if the node was not absent after the device had acted.
func (r *Record) returnConfirms(report Report) Mark {
	back := r.returned
	if !back.Set || back.At <= report.ActedAfter || back.At >= report.LeaveBy || report.CutsOff || report.exited {
		return Mark{}
	}
	return MarkAt(back.At + report.Grace)
}
