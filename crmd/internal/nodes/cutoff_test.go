// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// This test checks that a failed fencing does not clear the effect of an earlier storage fencing. The first
// fencing cuts the node off from storage. In the second fencing, the device reports success, but the DC rejects
// that report. The node must still be marked as cut off. If the mark were lost, the node would be unfenced while
// it was still running services from before the first fencing.
func TestNodeStaysFencedFromStorageIfASecondFencingFails(t *testing.T) {
	var g Registry
	r := g.Get("1")
	r.Fence(Report{CutsOff: true}, 1)
	r.Apply(RingEntered, 2)
	r.SetController(messaging.MemberID{Node: 1, Client: 1}, 2)
	r.Fence(Report{}, 3)
	r.Apply(FenceFailed, 4)
	if !r.AwaitsUnfencing {
		t.Error("the node no longer counts as cut off")
	}
}
