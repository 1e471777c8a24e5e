// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"testing"
	"time"
)

// This test checks that the waits for two nodes do not add up. The first node resumes in time, but the second one has
// died in the meantime, so the ring stays stalled.
func TestCrashDuringToleratedPauseEndsWithinLease(t *testing.T) {
	forPatientRings(t, []int{3, 4}, func(r *patientRing) {
		pause := r.tolerance() - r.w.Between(time.Second/2, r.cfg.Token/3)
		r.pause(r.all[1], pause)
		r.w.After(pause-r.w.Between(0, r.cfg.Token/3), r.all[0].crash)
		r.expectRing(r.all[1:], r.lease())
	})
}

// This test checks the same for a node that dies just after a pause, before the others have renewed their leases.
func TestCrashJustAfterToleratedPauseEndsWithinLease(t *testing.T) {
	forPatientRings(t, []int{3}, func(r *patientRing) {
		pause := r.tolerance() - r.w.Between(time.Second/2, r.cfg.Token/3)
		r.pause(r.all[r.w.Rand().IntN(2)], pause)
		r.w.After(pause+r.w.Between(0, time.Second/2), r.all[0].crash)
		r.expectRing(r.all[1:], r.lease())
	})
}

func TestSeparatePausesEachGetTheWholeTolerance(t *testing.T) {
	forPatientRings(t, []int{3}, func(r *patientRing) {
		pause := r.tolerance() - time.Second
		r.pause(r.all[0], pause)
		r.w.After(pause+3*time.Second, func() { r.pause(r.all[r.w.Rand().IntN(2)], pause) })
		r.expectNoLoss(3 * r.tolerance())
	})
}

// This test checks that a node counts its own pause as a stall, as the others do. Without fencing, the others start its
// resources soon after they have removed it, so it must notice its isolation at the same time.
func TestNodeCutOffJustAfterItsPauseNoticesInTime(t *testing.T) {
	forPatientRings(t, []int{3}, func(r *patientRing) {
		pause := r.tolerance() - r.w.Between(time.Second/2, r.cfg.Token/3)
		r.pause(r.all[0], pause)
		r.w.After(pause+r.w.Between(400*time.Millisecond, 700*time.Millisecond), func() { r.isolate(r.all[0]) })
		r.expectRing(r.all[1:], r.lease())
		r.expectRing(r.all[:1], r.w.Now()-r.began+500*time.Millisecond)
	})
}
