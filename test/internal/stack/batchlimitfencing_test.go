// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that running resource actions do not decide a fencing race. The device delays the fencing of node1,
// so node1 should survive a split. The split happens while two slow starts on node1 use up batch-limit. In the control
// case, the limit leaves room for one more action.
func TestBatchLimitDoesNotPostponeFencing(t *testing.T) {
	const rest = `
resource name=db prefer=node1
resource name=app copies=2 start=40s prefer=node2
standby node=node2 for=300s
partition node=node2 for=100s on=start after=3s`
	keepsGuarantees(t,
		variant{text: "cluster nodes=2 batch-limit=3" + rest},
		variant{text: "cluster nodes=2 batch-limit=2" + rest},
		func(trace string) string {
			if strings.Contains(trace, "the fence agent starts: reboot node1") {
				return "node2 fenced node1, although the delay should have let node1 win"
			}
			return ""
		})
}
