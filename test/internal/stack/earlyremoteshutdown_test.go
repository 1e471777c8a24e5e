// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks a remote node that begins to shut down just before its connection stops in order to move. The
// cluster must stop the node's resources, and must not fence the node. In the control case, the node shuts down after
// the move.
func TestBusyRemoteNodeShutsDownJustBeforeItsConnectionRestarts(t *testing.T) {
	v := variant{edit: tieConnectionToAddress, text: remoteBehindAddress + `resource name=web prefer=far
standby node=host:far for=60s
shutdown node=far for=100s after=10ms`}
	keepsGuarantees(t, v.without(" after=10ms"), v, linesAfterFirstStep("the fence agent starts"))
}
