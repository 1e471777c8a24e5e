// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a resource is stopped or demoted as soon as its ticket is revoked, even if a dependent of
// the resource might be running on an unreachable node. The cluster must not wait for that node, because another
// site is about to take over the resource.
func TestTicketRevocationDoesNotWaitForUnreachableNode(t *testing.T) {
	const dependent = "clone b\n  primitive bp\nlocation l c n3 -INFINITY\ngranted T true\n"
	for kind, tc := range map[string]struct{ config, step string }{
		"stop": {"primitive c\n" + dependent + "order o c b\nticket t c T", "stop c on n2"},
		"demotion": {
			promotableDB + dependent + "order o c b first-action=promote then-action=start\nticket t c T rsc-role=Promoted",
			"demote db on n1",
		},
		"group member": {"group c\n  primitive p\n  primitive q\n" + dependent + "order o c b\nticket t p T", "stop p on n2"},
	} {
		for name, cutOff := range map[string]func(*etree.Element, string){
			"pending": awaitController, "unprobed": awaitFirstJoin, "unfenced": loseNodeAndQuorum,
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				root := settledStack(t, "option no-quorum-policy=freeze\nnode n3\n"+tc.config)
				cutOff(root, "n3")
				document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
				if steps := runnableSteps(afterResults(t, root).Result.Graph); !slices.Contains(steps, tc.step) {
					t.Errorf("%q does not run: %q", tc.step, steps)
				}
			})
		}
	}
}

// This test checks that the resource "base" stops when its ticket is revoked. A dependent of "base" might be
// running on a guest node that cannot be probed. The stop must not wait for that guest, because another site is
// about to start "base".
func TestTicketRevocationDoesNotWaitForUnreachableGuest(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `primitive base
ran n2 base start
ticket t base T
clone c meta.clone-max=1
  primitive p
order o base c
primitive vm meta.remote-node=g op.monitor=10s,on-fail=block
`+runningGuest+"ran n1 vm monitor interval=10s rc=1")
	if _, ok := w["base_stop_0@n2"]; !ok {
		t.Errorf("base is not stopped in %v", w)
	}
}
