// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// countFencings runs a scenario for at most the given time, and returns how often a device has taken a machine down.
func countFencings(t *testing.T, text string, limit time.Duration) int {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	w.begin()
	for w.failure == nil && !w.finished && w.now < limit {
		w.advance()
	}
	if w.failure != nil {
		t.Error(w.failure)
	}
	return strings.Count(trace.String(), "goes down: it was fenced")
}

// This test checks that the fencings which follow one loss of quorum come to an end. One of four nodes is shut down,
// and another is cut off for 3 s. With no-quorum-policy=suicide, each of the three running nodes may then be fenced.
// But a fenced node boots and restores quorum while the next node's fencing is under way. That fencing takes the
// quorum away again, so the nodes must not go on to reboot each other in turn. The controls have faster devices.
func TestOneLossOfQuorumCausesNoEndlessFencing(t *testing.T) {
	const (
		text = `cluster nodes=4 boot-time=10s no-quorum-policy=suicide
device DEVICE
resource name=web
shutdown node=node4 for=2h
partition node=node2 for=3s after=20s`
		twicePerNode = 6
	)
	for _, c := range []struct{ name, device string }{
		{"control with a switch", "kind=switch time=8s"},
		{"control with power strips", "kind=strips time=4s"},
		{"switch", "kind=switch time=20s"},
		{"power strips", "kind=strips time=8s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if n := countFencings(t, strings.Replace(text, "DEVICE", c.device, 1), 30*time.Minute); n > twicePerNode {
				t.Errorf("a split of 3 s has caused %d fencings in half an hour", n)
			}
		})
	}
}
