// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestFailedStopLeavesResourceActiveInHistory(t *testing.T) {
	for rc, isActive := range map[string]bool{"0": false, "1": true} {
		history := document.New("lrm_resource", "id", "vm")
		document.Add(history, "lrm_rsc_op", "id", "vm_last_0", "operation", "stop", "call-id", "5", "op-status", "0", "rc-code", rc)
		if showsActive(history) != isActive || showsStopped(history) == isActive {
			t.Errorf("after exit code %s, active is %t and stopped is %t", rc, showsActive(history), showsStopped(history))
		}
	}
}
