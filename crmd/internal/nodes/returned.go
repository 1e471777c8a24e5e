// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// A rebooted machine can be back in the ring before its fence agent answers. Its controller normally follows and reports
// a new boot ID. But the controller may be delayed or disabled. Fencing the node again would then lead to the same
// state, without end.
//
// A report of a reboot is therefore confirmed if the node has returned to the ring since the device acted, and no
// controller has run on the machine since it booted. The second condition makes this safe even if the report is false,
// because the cluster has started nothing on such a machine. The first condition only exposes a device that does nothing.
// A live migration could bring a resource to the machine, so none may have been running when the device acted.

// SetUnused records whether the ring reports that no controller has run on the node since it booted.
func (r *Record) SetUnused(isUnused bool) { r.isUnused = isUnused }

// updateReturn tracks when the node last returned to the ring. The time is unset if a controller has joined since then,
// or may have done so unseen.
func (r *Record) updateReturn(in Input, now time.Duration) {
	switch in {
	case RingEntered, RingReentered:
		r.returned, r.lastEntry = MarkAt(now), now
	case RingLeft, ControllerJoined, GroupLost:
		r.returned = Mark{}
	}
}

// ReturnedUnused reports whether the node has returned to the ring after the given time, and has had no controller since
// it booted.
func (r *Record) ReturnedUnused(after time.Duration) bool {
	return r.isUnused && !r.hasController() && r.returned.Set && r.returned.At >= after
}

func (r *Record) returnConfirms(report Report) bool {
	return report.ReturnCountsFrom.Set && r.ReturnedUnused(report.ReturnCountsFrom.At)
}
