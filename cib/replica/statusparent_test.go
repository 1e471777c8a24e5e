// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// In a two_node cluster, node 2 acknowledges a write while node 1 is down. Node 1 then runs alone, and a client deletes
// failed operations from its status section, which has none. That must not outrank the write of node 2.
func TestStatusDeletionThatChangesNothingDoesNotOutrankAWrite(t *testing.T) {
	for name, path := range map[string]string{
		"control":     "//lrm_resource[lrm_rsc_op[@rc-code='1']]",
		"parent step": "//lrm_rsc_op[@rc-code='1']/..",
	} {
		t.Run(name, func(t *testing.T) {
			lost := 0
			for first := range 2 {
				w := newRunningCluster(t, 2, nil)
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
