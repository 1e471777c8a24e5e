// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// These constants are configuration snippets and steps for the test scripts that [runNestedCases] runs.
const (
	serviceInGuest     = tracedGuest + tracedService + "location far svc 200: g\n"
	stepsColdStart     = "|off 1|off 2|off 3|start 1|start 2|start 3|online"
	stepsRestartStacks = "|stop 1|stop 2|stop 3|start 1|start 2|start 3|online|idle"
	stepsMaintenance   = "|load property maintenance-mode=true|idle"
	stepsResume        = "|load property maintenance-mode=false|sleep 7"
	stepsRestartDaemon = "|sh kill $(cat up.vm.node3)|sleep 2|sh QUORATE_ROOT=$PWD/vm@node3 " +
		"setsid remoted -root $PWD/vm@node3 -address 127.0.0.15 >>vm.log 2>&1 </dev/null & echo $! >up.vm.node3"
	exclusiveRule = "resource-discovery=exclusive rule 0: defined ready"
	banningRule   = "rule -inf: not_defined ready"
)

// stepsAdmit returns script steps that allow the service to run only on nodes with the attribute "ready". The
// argument rule is the location rule that enforces this restriction. The steps set "ready" as a permanent
// attribute on node1, and as a transient attribute on the given node.
func stepsAdmit(node, rule string) string {
	return "|crm_attribute -n ready -v 1 -N node1|crm_attribute -n ready -v 1 -l reboot -N " + node +
		"|load location usable svc " + rule + "|idle"
}

// This test checks that the service of a guest node does not start a second time after a restart in maintenance
// mode. The guest's remote daemon restarts, and so does the cluster stack on every cluster node.
func TestClusterRestartDoesNotDuplicateGuestService(t *testing.T) {
	const upgrade = stepsMaintenance + stepsRestartDaemon + stepsRestartStacks + stepsResume
	runNestedCases(t, map[string]string{
		"control":   serviceInGuest + stepsAdmit("g", banningRule) + upgrade,
		"exclusive": serviceInGuest + stepsAdmit("g", exclusiveRule) + upgrade,
		"no probes": serviceInGuest + "property enable-startup-probes=false" +
			"|load rsc_defaults resource-stickiness=500\nlocation home svc 300: node1" + upgrade,
	})
}

// This test checks that a cold start of the cluster nodes does not start a second copy of a service that still
// runs on the remote node node4. The connection to another remote node, node5, is ordered after that service.
func TestColdStartDoesNotDuplicateServiceOnRemoteNode(t *testing.T) {
	const nodes = tracedRemote + tracedService + "location far svc 200: node4" +
		"|sh mkdir -p node5/etc; cp -a node4/etc/pacemaker node5/etc; " +
		"QUORATE_ROOT=$PWD/node5 setsid remoted -root $PWD/node5 -address 127.0.0.15 >>node5.log 2>&1 </dev/null &" +
		"|load primitive node5 ocf:pacemaker:remote params server=127.0.0.15"
	const order = "|load order first Mandatory: svc node5"
	runNestedCases(t, map[string]string{
		"control": nodes + stepsAdmit("node4", exclusiveRule) + stepsColdStart + "|sleep 6",
		"probed":  nodes + order + stepsAdmit("node4", banningRule) + stepsColdStart + "|sleep 6",
		"ordered": nodes + order + stepsAdmit("node4", exclusiveRule) + stepsColdStart + "|sleep 6",
	})
}

// This test checks that a guest node's service stops only after a dependent resource on another node has stopped.
// The healthy guest has to stop when maintenance ends, because its host is in standby.
func TestGuestStopsAfterDependentsWhenMaintenanceEnds(t *testing.T) {
	const (
		app   = "primitive app ocf:test:traced\nlocation near app inf: node2\n"
		watch = "|sh echo 3 >slow.stop.app; sed -i 's/^stop)$/stop) if has up.svc.$r@$m \\&\\& has up.app.*; " +
			"then note VIOLATION: svc ends before app; fi/' ocf/test/traced"
		guest   = serviceInGuest + app + "order needs Mandatory: svc app" + watch
		bundle  = tracedService + serviceBundle + app + "order needs Mandatory: box app" + watch
		standby = "|crm node standby node3"
	)
	runNestedCases(t, map[string]string{
		"control":     guest + stepsMaintenance + standby + stepsResume,
		"reconnected": guest + stepsMaintenance + stepsRestartDaemon + stepsResume + standby + "|sleep 6",
		"stacks":      guest + stepsMaintenance + stepsRestartStacks + standby + stepsResume,
		"refresh":     guest + stepsMaintenance + "|crm resource refresh" + standby + stepsResume,
		"bundle":      bundle + stepsMaintenance + stepsRestartStacks + standby + stepsResume,
	})
}
