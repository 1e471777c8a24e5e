// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
)

// This test checks that a node still sends large bursts of packets when high network latency slows the token down.
// The simulated links have unlimited bandwidth and a fixed delay, so smaller bursts would not speed up the token.
// A message of 700 KB must arrive within ten token rotations. For comparison, the test also runs with a low delay
// of 20 ms.
func TestBurstSizeGrowsOnHighLatencyLinks(t *testing.T) {
	for _, tc := range []struct{ nodes, delay int }{{3, 20}, {5, 20}, {3, 100}, {5, 70}, {16, 45}} {
		t.Run(fmt.Sprintf("%d nodes, %d ms", tc.nodes, tc.delay), func(t *testing.T) {
			s, delay := newScript(tc.nodes, nil), time.Duration(tc.delay)*time.Millisecond
			for i := range tc.nodes {
				s.start(i, 0)
			}
			s.run(t, "run 5s")
			s.net.SetFaults(sim.Faults{MinDelay: delay, MaxDelay: delay})
			s.run(t, "run 5s")
			s.out.Reset()
			began := s.w.Now()
			s.run(t, "bulk 1 1 700000")
			for !strings.Contains(s.out.String(), " 2: deliver") && s.w.Now()-began < time.Minute {
				s.run(t, "run 10ms")
			}
			took := s.w.Now() - began
			t.Log(took)
			if took > 10*time.Duration(tc.nodes)*delay {
				t.Errorf("the message took %v", took)
			}
		})
	}
}
