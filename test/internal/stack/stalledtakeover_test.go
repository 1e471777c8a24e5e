// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a new DC accepts a fencing result that a stalled ring has delayed beyond the device's timeout.
// The target is the former DC, and the device switches it off within the timeout. In the control case, the target is
// not the DC.
func TestNewDCAcceptsFencingResultAfterStalledRing(t *testing.T) {
	const text = `cluster nodes=3 token=30s fence-time=45s boot-time=120s
device kind=switch
resource name=web prefer=node1
terminate node=`
	keepsGuarantees(t, variant{text: text + "node3"}, variant{text: text + "node1"}, nil)
}
