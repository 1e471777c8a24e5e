// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// RefutesFencing reports whether the node has evidently survived a confirmed fencing. The evidence is that the node's
// controller has returned to the process group with the same boot ID. Until the node has completed its join, it might
// be running resources that the CIB does not show.
func (r *Record) RefutesFencing() bool {
	id, report := &r.identity, &r.report
	sameBoot := id.voted && id.boot != "" && id.boot == report.Event.BootID
	return sameBoot && r.Is(Member) && r.Away() && id.joinedAt < report.LeaveBy && !report.CutsOff && !report.ProvesIdle
}
