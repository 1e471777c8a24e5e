// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
)

// This test checks that the service in a bundle with replicas-per-host=2 keeps running, even if its instances are
// anonymous (globally-unique=false).
func TestBundleWithAnonymousInstancesKeepsRunning(t *testing.T) {
	script := func(meta, network string) string {
		return "primitive other ocf:test:traced|load primitive svc ocf:test:traced " + meta +
			"\nbundle box podman image=i replicas-per-host=2 network " + network + " primitive svc" +
			"|event start svc|sleep 10|never stop svc"
	}
	runNestedCases(t, map[string]string{
		"control":   script("", "ip-range-start=127.0.0.21"),
		"anonymous": script("meta globally-unique=false", "ip-range-start=127.0.0.21"),
	})
}

// This test checks that a service on a remote node is still monitored after its planned stop has been canceled.
// The stop has to wait for a dependent resource. During that wait, the connection to the remote node moves to
// another cluster node. The test then removes the reason for the stop, so the service keeps running on the remote
// node. Finally, the test makes the service fail, and the cluster must restart it.
func TestRemoteServiceIsMonitoredAfterCanceledStop(t *testing.T) {
	const config = tracedRemote + tracedService + "location far svc 200: node4\nprimitive app ocf:test:traced\n" +
		"location near app inf: node2\norder o Mandatory: svc app"
	const leaving = config + "|sh echo 17 >slow.stop.app"
	const rival = "|load primitive rival ocf:test:traced\nlocation first rival 9000: node3\nlocation second rival 5000: node4\n" +
		"colocation apart -inf: svc rival|idle"
	const stays = "|event stop app|sleep 4|crm resource stop rival"
	const blocked = config + " \nprimitive top ocf:test:traced op stop interval=0 on-fail=block\nlocation t top inf: node2\n" +
		"order p Mandatory: svc top|sh touch fail.stop.top|crm resource stop svc|sleep 2"
	const unblocked = "|sleep 4|crm resource start svc|crm resource cleanup top"
	const check = "|idle|never stop svc|sh rm up.svc.node4; rm -f slow.*|sleep 12|sh ls up.svc.*"
	runNestedCases(t, map[string]string{
		"control":       blocked + unblocked + check,
		"blocked moves": blocked + "|crm node standby node3" + unblocked + check,
		"blocked dies":  blocked + "|off 3|event fenced node3" + unblocked + check,
		"slow moves":    leaving + rival + "|crm node standby node3" + stays + check,
		"slow dies":     leaving + rival + "|off 3|event fenced node3" + stays + check,
	})
}

// This test checks that a change of replicas-per-host does not stop a bundle's service while a dependent resource
// is still running. One case raises the value in maintenance mode and then refreshes the resources. The other case
// lowers the value. Raising the value without a refresh is not tested, because it is a known limit (see
// docs/operations/limits.md).
func TestChangeOfReplicasPerHostRespectsOrdering(t *testing.T) {
	bundle := func(count string) string {
		return "bundle box podman image=i replicas-per-host=" + count + " network ip-range-start=127.0.0.21 primitive svc"
	}
	const check = "|idle|sleep 5|sh ls up.svc.*"
	runNestedCases(t, map[string]string{
		"refresh": bundleAndApp + beginMaintenance + "|load " + bundle("2") + refreshAll + endMaintenance + check,
		"lowered": serviceAndApp + bundle("2") + "\norder o Mandatory: box app|sh echo 4 >slow.stop.app|load " + bundle("1") + check,
	})
}

// This test checks that a guest node's container can be renamed safely in maintenance mode. The guest has an
// explicitly configured connection resource, whose "container" meta-attribute names the container. The service in
// the guest must never run twice, and must not stop before the resource that depends on it.
func TestGuestContainerCanBeRenamedSafely(t *testing.T) {
	const rename = serviceAndApp + "primitive vm ocf:test:traced params guest=127.0.0.15\nlocation host vm 100: node3\n" +
		"primitive g ocf:pacemaker:remote params server=127.0.0.15 meta container=vm op monitor interval=2s\n" +
		"location far svc 200: g\nlocation near app inf: node2\norder o Mandatory: svc app|sh echo 3 >slow.stop.app; ls up.svc.vm*" +
		beginMaintenance + `|edit "vm" "vm2"|idle`
	const check = endMaintenance + "|sleep 5|sh ls up.svc.*"
	runNestedCases(t, map[string]string{"control": rename + check, "refresh": rename + refreshAll + check})
}
