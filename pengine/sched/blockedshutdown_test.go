// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

// This test checks that a node does not shut down while a blocked resource is active on it.
// The resource is also active on a second node, and the test tries two multiple-active
// policies. The shutdown has to wait because the controllers assume that a cleanly shut down
// node runs no managed resources.
func TestBlockedMultiplyActiveResourceDelaysShutdown(t *testing.T) {
	for _, policy := range []string{"stop_start", "stop_unexpected"} {
		t.Run(policy, func(t *testing.T) {
			root, err := terse.CIB("option dc-version=2.1.5-quorate have-watchdog=true\nnode n1 transient.shutdown=1000\nnode n2\n" +
				"primitive p meta.multiple-active=" + policy + "\nticket t p T loss-policy=freeze\ngranted T false\nran n1 p start\nran n2 p start")
			if err != nil {
				t.Fatal(err)
			}
			res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
			if err != nil {
				t.Fatal(err)
			}
			for action := range waitingGraphOf(res.Graph) {
				if strings.Contains(action, "do_shutdown") {
					t.Errorf("the plan has %s, although p stays active on n1", action)
				}
			}
		})
	}
}
