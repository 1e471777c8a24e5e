// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a remote node returns to service if the DC records its fencing late. The node is fenced while
// node3 is trying to connect to it. The DC's cibd then stalls for a few seconds. Meanwhile the machine boots, and
// node3 connects to it. The DC's record of the fencing must not replace the newer record of the connection. The
// resource web may run only on the remote node, so it must start there again. In each control case, the stall ends
// before the machine has booted.
func TestRemoteNodeReturnsIfFencingIsRecordedLate(t *testing.T) {
	const cluster = "cluster nodes=3 boot-time=4s fence-lag=1s\nremote\nresource name=web prefer=far\n"
	for _, c := range []struct{ name, steps, stall string }{
		{"second fencing", "fence node=far\nfence node=far on=switched after=1500ms\n", "5s"},
		{"only fencing", "shutdown node=far for=10m\nfence node=far after=5s\n", "7s"},
	} {
		for _, stall := range []struct{ name, length string }{{"control", "2s"}, {"scenario", c.stall}} {
			t.Run(c.name+"/"+stall.name, func(t *testing.T) {
				text := cluster + c.steps + "hang node=dc daemon=cibd on=switched after=1ms for=" + stall.length + "\nwrite after=20m"
				trace, failure := variant{text: text, edit: keepWebAndConnectionOffDC}.play(t, 0)
				if failure != nil {
					t.Error(failure)
				}
				_, connected, ok := strings.Cut(trace[strings.LastIndex(trace, "far   boots"):], "remote node attached")
				if !ok {
					t.Fatal("far was not connected after its last boot")
				}
				if !strings.Contains(connected, "far   agent: start of web begins") {
					t.Error("far is connected, but web has not started there")
				}
			})
		}
	}
}

// keepWebAndConnectionOffDC bans web from the three cluster nodes, and makes the connection to far prefer node3.
func keepWebAndConnectionOffDC(root *etree.Element) {
	constraints := document.Section(root, "constraints")
	banWebFromClusterNodes(root)
	document.Add(constraints, "rsc_location", "id", "web-not-on-node3", "rsc", "web", "node", "node3", "score", "-INFINITY")
	document.Add(constraints, "rsc_location", "id", "far-on-node3", "rsc", "far", "node", "node3", "score", "500")
}

// lateRecord is a scenario in which the DC's record of a fencing reaches the CIB after the remote node has rebooted
// and node3 has connected to it.
const lateRecord = `cluster nodes=3 boot-time=4s fence-lag=1s
remote
resource name=web prefer=far
shutdown node=far for=10m
fence node=far after=5s
hang node=dc daemon=cibd on=switched after=1ms for=7s
`

// This test checks that a remote node returns to service if the controller on node3 dies just after the late record. In
// the control case, the controller dies later.
func TestRemoteNodeReturnsIfHolderRestartsAfterLateFencingRecord(t *testing.T) {
	for _, c := range [][2]string{{"control", "9s"}, {"scenario", "7500ms"}} {
		t.Run(c[0], func(t *testing.T) {
			text := lateRecord + "kill node=node3 daemon=crmd after=" + c[1] + "\nwrite after=12m"
			if _, failure := (variant{text: text, edit: keepWebAndConnectionOffDC}).play(t, 0); failure != nil {
				t.Error(failure)
			}
		})
	}
}

// This test checks that unrelated CIB writes do not postpone the reaction to a late fencing record. The resource web
// must start on the remote node while the writes continue, which they do for 70 s or longer.
func TestFrequentWritesDoNotPostponeReconnectAfterLateFencingRecord(t *testing.T) {
	for _, c := range [][2]string{{"control", "1500ms"}, {"scenario", "700ms"}} {
		t.Run(c[0], func(t *testing.T) {
			text := lateRecord + strings.Repeat("write after="+c[1]+"\n", 100)
			trace, failure := variant{text: text, edit: keepWebAndConnectionOffDC}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			during := trace[strings.LastIndex(trace, "far   boots"):strings.LastIndex(trace, "STEP write")]
			if !strings.Contains(during, "far   agent: start of web begins") {
				t.Error("web has not started on far while the writes continued")
			}
		})
	}
}
