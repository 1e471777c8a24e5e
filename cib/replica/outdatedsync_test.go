// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// A controller's cib_sync succeeds only if the replica has the acknowledged writes. It waits for no disk.
func TestHeldOnlySyncFailsOnOutdatedReplica(t *testing.T) {
	for name, tc := range map[string]struct {
		fault   func(w *simCluster)
		current bool
	}{
		"cold start beside a node without a replica": {fault: func(w *simCluster) {
			w.powerOff()
			w.boot(w.nodes[1])
			w.start(w.nodes[0])
		}},
		"quorum returns with a node without a replica": {fault: func(w *simCluster) {
			w.isolate(w.nodes[0])
			w.drain()
			w.crash(w.nodes[1])
			w.part[w.nodes[1].id] = 1
			w.boot(w.nodes[1])
		}},
		"cold start of a majority": {current: true, fault: func(w *simCluster) {
			w.powerOff()
			w.start(w.nodes[0])
			w.start(w.nodes[1])
		}},
		"a node is lost while another only votes": {current: true, fault: func(w *simCluster) {
			w.kill(w.nodes[1])
			w.drain()
			w.crash(w.nodes[2])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3, nil)
			w.quiet = true
			n := w.nodes[0]
			tc.fault(w)
			w.drain(w.nodes...)
			n.asked[n.next+1] = "sync"
			w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true})
			w.drain(w.nodes...)
			if w.acked["sync"] != tc.current || len(n.core.waits) > 0 {
				t.Errorf("succeeded: %t, still waiting: %t", w.acked["sync"], len(n.core.waits) > 0)
			}
		})
	}
}
