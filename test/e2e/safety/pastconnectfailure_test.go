// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// awaitsOutput returns a step that waits up to a minute until the output of a command on node2 matches a pattern.
func awaitsOutput(command, pattern string) string {
	return "|sh export QUORATE_ROOT=$PWD/node2; end=$(($(date +%s) + 60)); while [ $(date +%s) -lt $end ]; do " +
		"quorate " + command + " >output; if grep '" + pattern + "' output; then exit 0; fi; sleep 0.2; done; exit 1"
}

// This test checks that an earlier failure to start a connection does not get a healthy remote node fenced. Node4
// crashes, and boots so slowly that one attempt to connect fails. It then runs its service again. When the cluster node
// that runs the connection is lost later, another node must take over the connection without fencing node4.
func TestPastConnectionFailureCausesNoFencing(t *testing.T) {
	const (
		config = tracedRemote + tracedService + "location far svc 200: node4\n"
		expiry = config + "rsc_defaults failure-timeout=1h"
		retry  = config + "property start-failure-is-fatal=false"
		first  = "location first node4 200: node1\n"
		crash  = "|off 4|event fenced node4"
		boot   = "|remote|file up.svc.node4|idle|sh : >events.log"
		loss   = "|off 3|event fenced node3|idle|never fencing node4|file up.svc.node4"
	)
	slowBoot := crash + awaitsOutput("crm_mon -1", "node4.*start.* on node") + boot
	runWalkCases(t, map[string]string{
		"control with defaults":  first + config + slowBoot + loss,
		"control without a boot": expiry + loss,
		"expiry":                 first + expiry + slowBoot + loss,
		"not fatal":              retry + slowBoot + loss,
	})
}

// This test checks that a guest node that never answers does not keep a service from starting
// on a cluster node. The cluster has not reached the guest since the CIB's status section was
// created, so the status section has no history for the guest. In some cases, the cluster
// retries the guest forever, because the failures of the connection expire or are not fatal.
// The service must start in those cases too.
func TestServiceAvoidsGuestThatHasNeverAnswered(t *testing.T) {
	const (
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n"
		config   = tracedService + "location home svc 200: node1\n"
		expiry   = "rsc_defaults failure-timeout=6s"
		breakage = `|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced`
		inside   = guest + tracedService + "location far svc 200: g\n"
		restart  = "|crm configure property stop-all-resources=true|idle|stop 1|stop 3|stop 2" + breakage +
			"|start 1|start 2|start 3|online|crm configure property stop-all-resources=false|event start vm"
	)
	failover := breakage + "|load " + guest + "location away vm -inf: node1|event stop vm|off 1|event fenced node1" +
		"|file up.svc.*"
	coldStart := restart + "|file up.svc.*"
	runWalkCases(t, map[string]string{
		"failover control":     config + failover,
		"failover expiry":      config + expiry + failover,
		"cold start control":   inside + coldStart,
		"cold start expiry":    inside + expiry + coldStart,
		"cold start not fatal": inside + "property start-failure-is-fatal=false" + coldStart,
	})
}
