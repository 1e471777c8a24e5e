// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// An idle remote node and the holder of its connection lose power together. A service that has no history on the remote
// node must start on a cluster node, even if the failures of the connection never ban it from all nodes.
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

// A guest crashes, and its daemon is unreachable after each later boot. Its service may run on the cluster nodes, and
// must start there even if the failures of the connection never ban the guest from all hosts.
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

// A guest that no longer boots must not attract a service that has no preference for it. The service's host is lost
// while the cluster keeps restarting the guest.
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

// A remote node and the holder of its connection lose power while an operation runs on the remote node. No controller
// can report the result of that operation, so the recovery must not wait for its timeout.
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
