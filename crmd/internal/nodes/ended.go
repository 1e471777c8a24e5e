// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// The cluster counts a node as fenced once it is known to run no resources. A lock manager needs more, because the
// machine's kernel can write to shared storage without any resource. The methods in this file provide that stricter view.

// IsDisabled reports whether a confirmed fencing keeps the machine from writing to shared storage. Either the machine has
// left the ring as the fencing predicted and has not been seen since, or its access has been revoked and not restored.
func (r *Record) IsDisabled() bool {
	report, leftAt := &r.report, r.identity.leftAt
	switch {
	case !r.IsFenced(), (report.CutsOff || report.NeedsUnfencing) && !r.AwaitsUnfencing:
		return false
	case report.CutsOff:
		return true
	case r.inRing, leftAt >= report.LeaveBy:
		return false
	case leftAt <= report.at:
		return true
	}
	// The node has left after the report. If it had already returned from the fencing, then another boot has left.
	mayHaveReturned := report.ProvesIdle || report.CoversReturn || r.lastEntry > report.at ||
		report.ReturnCountsFrom.Set && r.lastEntry >= report.ReturnCountsFrom.At
	return !mayHaveReturned
}

// IsBackFromFencing reports whether the node's fencing was confirmed although the machine is in the ring, and no
// controller has run on the machine since it booted.
func (r *Record) IsBackFromFencing() bool { return r.IsFenced() && r.inRing && r.isUnused }
