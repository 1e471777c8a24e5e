// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a node whose CIB daemon is down still leaves the cluster after stopping its resources. Just
// after the node's last stop has ended, the DC reports that another resource has become managed. Fencing is disabled,
// and the stop of "db" has a timeout of ten minutes. In the control case, the DC's report arrives while "db" is still
// stopping.
func TestWithdrawalContinuesAfterLateManagementReport(t *testing.T) {
	v := variant{
		text: `cluster fencing=none latency=20ms
resource name=db prefer=node2 stop=4918ms
resource name=web prefer=node2
unmanage resource=web for=25500ms
kill daemon=cibd node=node2 for=1800s after=3s`,
		edit: func(root *etree.Element) { document.Set(document.ByID(root, "op", "db-stop"), "timeout", "600s") },
	}
	control := variant{edit: v.edit, text: strings.Replace(v.text, "4918ms", "5500ms", 1)}
	keepsGuarantees(t, control, v, func(trace string) string {
		_, later, _ := strings.Cut(trace, "node2 agent: stop of db begins")
		for line := range strings.Lines(later) {
			if strings.Contains(line, "agent: start of db begins") {
				if at, _ := strconv.ParseFloat(strings.Fields(line)[0], 64); at > 120 {
					return "db is recovered too late: " + line
				}
				return ""
			}
		}
		return "db is not recovered"
	})
}
