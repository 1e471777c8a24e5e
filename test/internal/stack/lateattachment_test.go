// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a fenced remote node returns to service if its connection starts while the holder's controller
// hangs. The restarted controller reports the successful start when it joins, and attaches the remote node afterward.
// If the DC plans in between, it has to plan again once the remote node is attached, because web may run only on that
// node. In the control case, the controller hangs after the remote node has been attached.
func TestRemoteNodeIsUsedIfItIsAttachedAfterItsHolderRejoins(t *testing.T) {
	banWeb := func(root *etree.Element) {
		banWebFromClusterNodes(root)
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "web-not-on-node3", "rsc", "web", "node", "node3", "score", "-INFINITY")
	}
	for _, c := range [][2]string{{"control", "20s"}, {"scenario", "8s"}} {
		t.Run(c[0], func(t *testing.T) {
			v := variant{edit: banWeb, text: `cluster nodes=3 boot-time=12s
remote
resource name=web prefer=far
fence node=far
hang node=dc daemon=crmd for=40s on=switched after=` + c[1] + "\nwrite after=12m"}
			for timing := range 12 { // The timing decides whether the plan or the attachment comes first.
				if _, failure := v.play(t, timing); failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
			}
		})
	}
}
