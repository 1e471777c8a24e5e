// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a node is not fenced just because the DC never receives the result of
// a successful stop. The stop finishes while the DC's CIB daemon is down. A clean restart of
// the executor then erases the result.
func TestLostStopResultCausesNoFencing(t *testing.T) {
	const restart = "\nrestart-lrmd node=node3 after=1200ms"
	v := variant{text: `cluster nodes=3
resource name=web prefer=node3 stop=1s
standby node=node3 for=300s
kill node=dc daemon=cibd for=2s on=stop after=200ms` + restart}
	keepsGuarantees(t, v.without(restart), v, nil)
}
