// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a remote node returns to service if it is fenced while its connection is starting. The cluster
// fences the node and begins to reconnect. A client's request then fences the node again, within the same second of the
// DC's clock. The machine boots, and the start that was already running connects to it. The resource web may run only
// on that node, so it must start there again. In the control cases, the second fencing is missing or ends later.
func TestRemoteNodeReturnsIfFencedWhileConnecting(t *testing.T) {
	const begin = `cluster nodes=2 boot-time=10s
remote
device kind=switch
resource name=web prefer=far
kill node=far daemon=crmd for=60s
`
	for _, c := range []struct{ name, request string }{
		{"control with one fencing", ""},
		{"control with a later request", "fence node=far on=fence after=2s\n"},
		{"scenario", "fence node=far on=fence after=500ms\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace, failure := variant{text: begin + c.request + "write after=20m", edit: banWebFromClusterNodes}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			last := trace[strings.LastIndex(trace, "far   boots"):]
			if !strings.Contains(last, "result of far start/0s: exit 0") {
				t.Fatal("far was not connected after its last boot")
			}
			if strings.Contains(last, `in_ccm="false" absent="true" node_fenced=`) {
				t.Error("the DC has recorded far as fenced after far had booted and was connected")
			}
			if !strings.Contains(last, "far   agent: start of web begins") {
				t.Error("far is connected, but web has not started there")
			}
		})
	}
}

func banWebFromClusterNodes(root *etree.Element) {
	for _, node := range []string{"node1", "node2"} {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "web-not-on-"+node, "rsc", "web", "node", node, "score", "-INFINITY")
	}
}
