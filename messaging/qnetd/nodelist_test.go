// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// This test checks that a cluster still gets the vote if some of its former nodes connect to the server. The cluster
// consists of nodes 1 and 2. The removed nodes 3 and 4 connect to the server with their old four-node nodelist. Then
// node 2 fails. Node 1 must get the vote for its new ring, and nodes 3 and 4 must not get it.
func TestRemovedNodesDoNotBlockArbitration(t *testing.T) {
	for _, algorithm := range []qnet.Algorithm{qnet.FFSplit, qnet.LMS} {
		t.Run(algorithm.String(), func(t *testing.T) {
			b := newTestServer(Config{TLS: qnet.TLSSupported})
			b.now, b.alg, b.tie = time.Minute, algorithm, qnet.TieBreaker{Mode: qnet.Lowest}
			var log strings.Builder
			for _, step := range []string{
				"join 1 2", "config 1 2", "config 2 2", "members 8 1 2 at 1 2",
				"join 3 4", "config 3 4", "config 4 4", "members 4 3 4 at 3 4",
				"hangup 2", "members 12 1 at 1",
			} {
				b.run(t, &log, strings.Fields(step))
			}
			k := b.core.clusters["c"]
			if sent := k.byNode(1).sent; sent.vote != qnet.Ack || sent.ring.Seq != 12 {
				t.Errorf("node 1 has no vote for its new ring:\n%s", &log)
			}
			if k.byNode(3).sent.holds || k.byNode(4).sent.holds {
				t.Errorf("a removed node has the vote:\n%s", &log)
			}
		})
	}
}
