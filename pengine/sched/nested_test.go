// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that a bundle's container is probed on a guest node before the container starts elsewhere. A
// refresh has erased the container's history, so the container might be running on that guest node.
func TestBundleContainerIsProbedOnGuestNode(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `bundle b podman.image=i network.control-port=9999
  primitive p
location l b n2 100
primitive vm meta.remote-node=g
`+runningGuest)
	w.checkOrder(t, "b-podman-0_monitor_0@g", "b-podman-0_start_0@n2")
}
