// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// A bundle's container may be running on a guest node, but a refresh has erased its history. The container must be
// probed on that guest node before it starts elsewhere.
func TestContainerOfAReplicaIsProbedOnAGuestNode(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", `bundle b podman.image=i network.control-port=9999
  primitive p
location l b n2 100
primitive vm meta.remote-node=g
`+runningGuest)
	w.checkOrder(t, "b-podman-0_monitor_0@g", "b-podman-0_start_0@n2")
}
