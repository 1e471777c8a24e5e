// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the connection to a bundle replica is probed at once if a node lists that connection as
// possibly active. The probe of the connection must not wait for the probe of the container.
func TestProbeOfABundleConnectionNeedNotWaitForItsContainer(t *testing.T) {
	w := scheduleWithActiveList(t, "", "web-podman-0/ocf/heartbeat/podman web-0/ocf/pacemaker/remote/web-podman-0", webBundle)
	if inputs, isProbed := w["web-0_monitor_0@n1"]; !isProbed || len(inputs) > 0 {
		t.Errorf("the connection is not probed at once in %v", w)
	}
}

func TestRemovedIPAddressStopsAfterContainer(t *testing.T) {
	w := scheduleBundle(t, "", webBundle+replicaOn("0", "n2", "n2")+replicaOn("1", "n1", "n1")+
		"ran n1 web-ip-192.0.2.2 start provider=heartbeat type=IPaddr2")
	w.checkOrder(t, "web-podman-1_stop_0@n1", "web-ip-192.0.2.2_stop_0@n1")
}
