// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

// serviceNeedsOutside is a CIB fragment in which the resource svc runs on the guest node g. Its prerequisite, the
// resource mid, runs outside the guest.
const serviceNeedsOutside = `primitive vm meta.remote-node=g
primitive mid
primitive svc
location outside mid n2 INFINITY
location inside svc g INFINITY
order o1 mid svc
` + runningGuest + "ran n2 mid start\nran g svc start\n"

func TestWarningAboutOrderingBetweenVMAndGuestResource(t *testing.T) {
	for order, want := range map[string]bool{
		"":                                  false,
		"order o2 vm mid":                   true,
		"order o2 vm svc":                   false,
		"order o2 mid vm":                   false,
		"order o2 vm mid kind=Optional":     false,
		"order o2 vm mid symmetrical=false": false,
	} {
		root, err := terse.CIB("option dc-version=2.1.5-quorate\nnode n1\nnode n2\n" + serviceNeedsOutside + order)
		if err != nil {
			t.Fatal(err)
		}
		res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(res.Warnings, "\n"); strings.Contains(got, "If the guest node has to be fenced") != want {
			t.Errorf("with %q, the warnings are %q", order, got)
		}
	}
}

// This test checks the fix that the scheduler suggests in its warning about the order "vm,
// then mid". The resource vm is a guest node's container, and a resource in the guest depends
// on mid. With the suggested symmetrical=false, mid must not stop until the failed guest has
// been fenced.
func TestAsymmetricalOrderingWaitsForGuestFencing(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", serviceNeedsOutside+`order o2 vm mid symmetrical=false
ran n1 g monitor interval=30s rc=1 type=remote container=vm`)
	w.checkOrder(t, "vm_stop_0@n1", "stonith-g-reboot@g")
	if _, stops := w["mid_stop_0@n2"]; stops {
		w.checkOrder(t, "stonith-g-reboot@g", "mid_stop_0@n2")
	}
}
