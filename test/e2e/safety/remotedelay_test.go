// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	// The service is loaded by a script step rather than with the initial configuration. After
	// loading the initial configuration, the test waits for the cluster to become idle, and
	// the monitor's start delay would expire during that wait.
	delayedService  = "|load primitive svc ocf:test:traced op monitor interval=2s start-delay=14s\n"
	delayedOnRemote = tracedRemote + delayedService + "location far svc 200: node4|event start svc|sleep 1"
	delayedInGuest  = tracedGuest + delayedService + "location far svc 200: g|event start svc|sleep 1"
	stepsPause      = "|load property maintenance-mode=true|sleep 2"
	// The administrator stops the service by hand for longer than the start delay, and then starts it again.
	stepsWorkByHand = "|sh mkdir aside; mv up.svc.* aside|sleep 17|sh mv aside/* .|sleep 3"
	stepsUnharmed   = stepsResume + "|never stop svc|never fencing"
	stepsCrashHeals = "|never fencing|sh rm up.svc.*|event stop svc"
)

// This test checks that maintenance mode pauses a monitor on a remote or guest node while that
// monitor is still waiting for its start delay. The monitor must resume after the maintenance.
// Each case disturbs the connection to the node in a different way during the start delay.
func TestMaintenancePausesDelayedRemoteMonitor(t *testing.T) {
	const rest = stepsPause + stepsWorkByHand + stepsUnharmed + stepsCrashHeals
	runNestedCases(t, map[string]string{
		"control":                  delayedOnRemote + rest,
		"connection moves":         delayedOnRemote + "|load location away node4 900: node1|sleep 3" + rest,
		"controller crashes":       delayedOnRemote + "|kill crmd|sleep 3" + rest,
		"executor restarts":        delayedOnRemote + "|term lrmd|sleep 3" + rest,
		"guest controller crashes": delayedInGuest + "|kill crmd|sleep 3" + rest,
		"daemon crashes": delayedOnRemote + stepsPause + "|sh kill -9 $(cat remote.pid)|sleep 1|remote" +
			stepsWorkByHand + stepsUnharmed + stepsCrashHeals,
	})
}

// This test checks that a monitor with a start delay is not lost because of a fault. The fault hits the monitor's node
// just when the DC requests the monitor. The DC does not wait for the result of a monitor that has a start delay.
func TestMonitorWithStartDelayIsNotLostAfterNodeFault(t *testing.T) {
	const (
		local  = delayedService + "location home svc 100: node3|event start svc|sleep 1"
		resume = "|load property maintenance-mode=false"
		outage = "|drop ip daddr 127.0.0.14"
	)
	runNestedCases(t, map[string]string{
		"executor crashes":  local + stepsMaintenance + "|kill lrmd" + resume + "|sleep 5" + stepsCrashHeals,
		"executor restarts": local + stepsMaintenance + "|term lrmd" + resume + "|sleep 5" + stepsCrashHeals,
		"short outage":      delayedOnRemote + stepsMaintenance + outage + resume + "|sleep 3|heal|sleep 5" + stepsCrashHeals,
		"daemon crashes": delayedOnRemote + stepsMaintenance + "|sh kill -9 $(cat remote.pid)" + resume + "|sleep 1|remote|sleep 5" +
			stepsCrashHeals,
		"daemon restarts": delayedOnRemote + stepsMaintenance + "|sh kill $(cat remote.pid)|sleep 2|remote" + resume + "|sleep 5" + stepsCrashHeals,
		"refresh":         delayedOnRemote + "|kill crmd|sleep 3|crm_resource --refresh|sleep 3" + stepsCrashHeals,
	})
}

// This test checks that the cluster ignores a monitor failure that happened on an unreachable
// remote node during maintenance. The maintenance begins during a network outage, so the
// cluster cannot cancel the service's monitor. An administrator stops the service by hand for
// a while, and the monitor fails. After the maintenance, the cluster must neither stop the
// service nor fence the node.
func TestMonitorFailureOnUnreachableRemoteNodeInMaintenanceIsIgnored(t *testing.T) {
	const (
		svc    = "primitive svc ocf:test:traced op monitor interval=30s on-fail=fence\n"
		remote = tracedRemote + svc + "location far svc 200: node4"
		outage = "|drop ip daddr 127.0.0.14"
		begin  = "|load property maintenance-mode=true|sleep 2"
		work   = "|sh mkdir aside; mv up.svc.* aside|sleep 32|sh mv aside/* .|sleep 2"
	)
	runNestedCases(t, map[string]string{
		"control":      remote + begin + outage + work + "|sleep 3|heal" + stepsUnharmed,
		"short outage": remote + outage + begin + "|heal" + work + stepsUnharmed,
		"long outage":  remote + outage + begin + work + "|sleep 3|heal" + stepsUnharmed,
	})
}

// This test checks that the cluster recovers from the loss of a remote node even if the
// monitor of the node's connection is still waiting for its start delay.
func TestRemoteNodeIsRecoveredDuringStartDelayOfConnection(t *testing.T) {
	const (
		remote = "|load primitive node4 ocf:pacemaker:remote params server=127.0.0.14 reconnect_interval=10s " +
			"op monitor interval=2s timeout=6s start-delay=300s op start interval=0 timeout=5s\n" +
			"location holder node4 100: node3\n" + tracedService + "location far svc 200: node4|event start svc node4|sleep 2"
		loss = "|sh : >events.log|off 4|event fenced node4|event start svc|remote|event start svc node4"
	)
	runNestedCases(t, map[string]string{
		"control":            remote + loss,
		"controller crashes": remote + "|kill crmd|sleep 5|never fencing" + loss,
		"executor crashes":   remote + "|kill lrmd|sleep 5|never fencing" + loss,
	})
}
