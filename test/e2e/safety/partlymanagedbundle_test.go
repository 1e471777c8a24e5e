// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// appAfterBundle is a service on node2 that needs the service in the bundle "box".
const appAfterBundle = "primitive app ocf:test:traced params needs=up.svc\nlocation near app inf: node2\norder needs Mandatory: box app"

// In this test, a resource depends on a bundle. The resource must not start while the service inside the bundle is
// stopped. Only the primitive of the bundle is unmanaged, and the cluster recreates the container. The cluster does not
// start the unmanaged primitive, so the new container is empty.
func TestDependentDoesNotStartWhileBundleContainerIsEmpty(t *testing.T) {
	const (
		managed   = tracedService + serviceBundle + appAfterBundle
		unmanaged = managed + "|crm resource unmanage svc|idle"
		settle    = "|event start box-podman-0|idle"
		standby   = "|crm node standby node3" + settle
		hostDies  = "|off 3|event fenced node3" + settle
	)
	runNestedCases(t, map[string]string{
		"control":   managed + standby,
		"standby":   unmanaged + standby,
		"new image": unmanaged + `|edit image="i" image="j"` + settle,
		"host dies": unmanaged + hostDies,
	})
}

// This test checks that a resource that depends on a bundle stops before the bundle's service stops. The bundle's
// replica runs on a remote node. Either that node is in maintenance, or its connection resource is unmanaged. If
// the cluster nevertheless stops the service in the replica, the dependent resource must have stopped first.
func TestDependentStopsBeforeBundleDuringRemoteMaintenance(t *testing.T) {
	const (
		bundle = tracedRemote + "primitive svc ocf:test:traced params serves=up.app op monitor interval=2s\n" + serviceBundle +
			"location far box 500: node4\n" + appAfterBundle + "|sh echo 2 >slow.stop.app"
		maintenance = "|crm node maintenance node4|idle"
		change      = "|crm resource param svc set size 1|idle"
	)
	runNestedCases(t, map[string]string{
		"control":              bundle + change,
		"new parameter":        bundle + maintenance + change,
		"bundle stops":         bundle + maintenance + "|crm resource stop box|idle",
		"unmanaged connection": bundle + "|crm resource unmanage node4|idle" + change,
	})
}
