// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test sends an outdated node a request to delete status elements, and the request matches nothing. The request
// must not make that node's document win a merge. In a two_node cluster, one node acknowledges a write while its peer
// is down. The outdated peer then runs alone, and a client asks it to delete all failed operations, of which there are
// none. The acknowledged write must survive the merge. The test runs once with each node as the writer.
func TestNoOpStatusDeletionDoesNotLetAnOutdatedNodeWinAMerge(t *testing.T) {
	for name, path := range map[string]string{
		"control":     "//lrm_resource[lrm_rsc_op[@rc-code='1']]",
		"parent step": "//lrm_rsc_op[@rc-code='1']/..",
	} {
		t.Run(name, func(t *testing.T) {
			lost := 0
			for first := range 2 {
				w := newRunningCluster(t, 2)
				w.quiet, w.tieBreaker = true, func(int) bool { return true }
				outdated, writer := w.nodes[first], w.nodes[1-first]
				w.crash(outdated)
				w.drain()
				w.requestAs(writer, "write", putResource("kept"))
				w.drain()
				if !w.acked["write"] {
					t.Fatal("the write was not acknowledged")
				}
				w.rebootOnly(outdated)
				w.drain()
				w.requestAs(outdated, "deletion", cib.Request{Op: cib.OpDeleteAll, Force: true, XPath: path})
				w.drain()
				w.healAndDrain()
				if !has(writer.core.Root(), "kept") {
					lost++
				}
			}
			if lost > 0 {
				t.Errorf("the acknowledged write was lost in %d of 2 orders", lost)
			}
		})
	}
}
