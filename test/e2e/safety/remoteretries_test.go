// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a new service starts on a cluster node while the cluster keeps trying to connect to a dead
// remote node. The idle remote node and the cluster node that runs its connection lose power together. The service has
// no history on the remote node. The retries never end if the connection's failures expire or are not fatal. The
// service must start in those cases too.
func TestServiceStartsWhileDeadRemoteNodeIsRetried(t *testing.T) {
	const (
		config = tracedRemote + tracedService + "location home svc 200: node3\n"
		outage = "|off 4|off 3|event fenced node3"
		expiry = config + "rsc_defaults failure-timeout=4s"
	)
	added := outage + "|load primitive web ocf:test:traced\nlocation webhome web 200: node1|file up.web.*"
	runWalkCases(t, map[string]string{
		"control":   config + added,
		"expiry":    expiry + added,
		"not fatal": config + "property start-failure-is-fatal=false" + added,
	})
}

// This test checks that a service moves to a cluster node if its guest node stays unreachable. The guest crashes, and
// its remote daemon does not answer after any later boot. The cluster retries the guest forever if the connection's
// failures expire or are not fatal. The service must move in those cases too.
func TestServiceLeavesGuestThatNoLongerBoots(t *testing.T) {
	const (
		config = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n" +
			tracedService + "location far svc 200: g\n"
		crash = `|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced; kill -9 $(cat up.vm.*)|event start vm`
	)
	steps := crash + "|file up.svc.node*"
	runWalkCases(t, map[string]string{
		"control":   config + steps,
		"expiry":    config + "rsc_defaults failure-timeout=6s" + steps,
		"not fatal": config + "property start-failure-is-fatal=false" + steps,
	})
}

// This test checks that a failover does not wait for a guest node that never becomes reachable. The service has no
// preference for the guest. The cluster node that runs the service is lost while the cluster keeps restarting the
// guest, and the service must be recovered.
func TestFailoverAvoidsGuestThatNoLongerBoots(t *testing.T) {
	const (
		config = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n" +
			"location away vm -inf: node1\n" + tracedService + "location home svc 200: node1\n" +
			"primitive a ocf:test:traced\nlocation ahome a inf: node2\nprimitive b ocf:test:traced\nlocation bhome b inf: node3\n"
		crashes = `|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced; kill -9 $(cat up.vm.*)|event start vm` +
			"|off 1|event fenced node1"
	)
	steps := crashes + "|file up.svc.*"
	runWalkCases(t, map[string]string{
		"control": config + steps,
		"expiry":  config + "rsc_defaults failure-timeout=6s" + steps,
	})
}

// This test checks that recovery does not wait for an operation on a dead remote node to time out. While the
// operation is running, both the remote node and the cluster node that runs its connection lose power. No
// controller is left that could report the result of the operation.
func TestRecoveryDoesNotAwaitOperationOnDeadRemoteNode(t *testing.T) {
	const (
		config = tracedRemote + "primitive svc ocf:test:traced op monitor interval=2s op start interval=0 timeout=300s\n" +
			"location home svc 200: node3\n"
		outage = "|off 4|off 3|event fenced node3|sh rm -f slow.*|file up.svc.*"
	)
	runWalkCases(t, map[string]string{
		"control": config + outage,
		"start":   config + "|sh echo 4 >slow.start.svc|crm resource move svc node4|event start svc node4 begins" + outage,
		"probe":   config + "|sh echo 4 >slow.monitor.svc|try crm resource refresh svc" + outage,
	})
}
