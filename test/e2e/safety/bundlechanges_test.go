// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// These constants are building blocks for the test scripts in this file.
const (
	beginMaintenance = "|load property maintenance-mode=true|idle"
	endMaintenance   = "|load property maintenance-mode=false|idle"
	refreshAll       = "|crm resource refresh|idle"
	renameBundle     = `|edit "box" "crate" 127.0.0.21 127.0.0.31`
	serviceAndApp    = "primitive svc ocf:test:traced params serves=up.app op monitor interval=60s\nprimitive app ocf:test:traced\n"
	bundleAndApp     = serviceAndApp + serviceBundle + "order o Mandatory: box app|sh echo 4 >slow.stop.app"
)

// This test checks that a service does not run twice after it has been put into a bundle in maintenance mode. The
// original copy of the service is then still running directly on the host. The cluster must keep track of that
// copy even after a refresh or cleanup.
func TestMovingAServiceIntoABundleIsSafe(t *testing.T) {
	const wrap = beginMaintenance + "|load " + serviceBundle
	runNestedCases(t, map[string]string{
		"control": tracedService + wrap + endMaintenance,
		"refresh": tracedService + wrap + refreshAll + endMaintenance,
		"cleanup": tracedService + "|sh touch fail.monitor.svc|event start svc|idle" + wrap + "|crm resource cleanup|idle" + endMaintenance,
		"promoted": tracedDatabase + "clone dbs db meta promotable=true" + beginMaintenance +
			"|crm -F configure delete dbs|load " + databaseBundle + refreshAll + endMaintenance,
	})
}

// This test checks that a service does not run twice after its bundle has been renamed in maintenance mode. The
// service must not start in the new container while it still runs in the old container.
func TestRenamingBundleDoesNotStartSecondCopy(t *testing.T) {
	const rename = tracedService + serviceBundle + "|sh echo 6 >slow.stop.box-podman-0" + beginMaintenance + renameBundle
	runNestedCases(t, map[string]string{
		"control": rename + endMaintenance,
		"refresh": rename + refreshAll + endMaintenance,
	})
}

// This test checks that ordering is respected when a service has to stop because it is put into a bundle, or
// because its bundle is renamed. The resource "app", which depends on the service, must stop first.
func TestDependentResourceStopsBeforeBundledService(t *testing.T) {
	runNestedCases(t, map[string]string{
		"control": bundleAndApp + `|edit image="i" image="j"|idle|event stop svc`,
		"wrapped": serviceAndApp + "order o Mandatory: svc app|sh echo 4 >slow.stop.app|load " + serviceBundle + "|idle",
		"renamed": bundleAndApp + renameBundle + "|idle",
	})
}

// This test checks that the cluster does not monitor a bundle's container after it has stopped the container. A
// replica runs on the remote node node4, and node3 hosts the connection to node4. The test powers off node3, which
// makes the cluster restart the replica. A monitor of the stopped container would fail, and on-fail=fence would
// then cause the healthy remote node to be fenced.
func TestStoppedBundleContainerIsNotMonitored(t *testing.T) {
	const bundle = tracedRemote + tracedDatabase +
		"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
		"location far box 500: node4\nlocation lead box role=Promoted 100: node4\nlocation away box -inf: node3\n" +
		"op_defaults on-fail=fence"
	const check = "|sleep 4|never fencing node4"
	runNestedCases(t, map[string]string{
		"control":     bundle + "|stop 3" + check,
		"holder dies": bundle + "|off 3|event fenced node3" + check,
	})
}

// This test checks that a primitive is not monitored on a remote node after it has been stopped there. The
// primitive leaves the remote node in the same transition that moves the node's connection to another cluster
// node. A monitor after the stop would fail, and on-fail=fence would then cause the remote node to be fenced.
func TestServiceIsNotMonitoredOnRemoteNodeAfterStop(t *testing.T) {
	const config = tracedRemote + "primitive svc ocf:test:traced op monitor interval=10s on-fail=fence\nlocation far svc 200: node4\n"
	const base = "primitive base ocf:test:traced\nlocation only base rule -inf: #uname ne node3\norder o Mandatory: base svc"
	const rival = "primitive rival ocf:test:traced\nlocation first rival 9000: node3\nlocation second rival 5000: node4\n" +
		"colocation apart -inf: svc rival"
	const check = "|sleep 14|never fencing node4"
	runNestedCases(t, map[string]string{
		"control":     config + "|off 3|event fenced node3" + check,
		"stops":       config + base + "|off 3|event fenced node3" + check,
		"holder dies": config + rival + "|off 3|event fenced node3" + check,
		"standby":     config + rival + "|crm node standby node3" + check,
	})
}
