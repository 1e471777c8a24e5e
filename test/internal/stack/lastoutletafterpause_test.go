// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"
)

// This test checks that a resumed DC does not report a fencing for which it has switched off only the last outlet.
// A remote node has two power supplies. The DC is paused once, while the second outlet is being switched off. Its
// successor completes the fencing and restores both outlets. The DC resumes during the delay of its own fencing.
// The pause outlasts the device's timeout, except in the control case.
func TestResumedDCDoesNotReportFencingAfterOnlyTheLastOutlet(t *testing.T) {
	const text = `cluster nodes=3
device kind=strips time=10s delay=1s action-limit=3
remote
resource name=web prefer=far
write
partition node=far for=30m
freeze node=dc on=switched after=2s for=`
	delayClusterNodes := func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			e.CreateAttr("value", "node1:150s;node2:150s;node3:150s")
		}
	}
	control := variant{text: text + "50s", edit: delayClusterNodes}
	faulty := variant{text: text + "90s", edit: delayClusterNodes}
	keepsGuarantees(t, control, faulty, func(trace string) string {
		_, late, found := strings.Cut(trace, "far   strips-b is on")
		if !found {
			return "the successor did not restore the outlets"
		}
		_, late, _ = strings.Cut(late, "far   boots")
		before, _, succeeded := strings.Cut(late, "for pacemaker-controld.1: success")
		if succeeded && !strings.Contains(before, "far   strips-a is off") {
			return "a second fencing succeeded, although the first outlet stayed on"
		}
		return ""
	})
}
