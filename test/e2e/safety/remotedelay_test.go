// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	// The service is loaded in a step, because the wait for an idle cluster would outlast the start delay.
	delayedService  = "|load primitive svc ocf:test:traced op monitor interval=2s start-delay=14s\n"
	delayedOnRemote = tracedRemote + delayedService + "location far svc 200: node4|event start svc|sleep 1"
	delayedInGuest  = tracedGuest + delayedService + "location far svc 200: g|event start svc|sleep 1"
	stepsPause      = "|load property maintenance-mode=true|sleep 2"
	// The administrator stops the service by hand for longer than the start delay, and then starts it again.
	stepsWorkByHand = "|sh mkdir aside; mv up.svc.* aside|sleep 17|sh mv aside/* .|sleep 3"
	stepsUnharmed   = stepsResume + "|never stop svc|never fencing"
	stepsCrashHeals = "|never fencing|sh rm up.svc.*|event stop svc"
)

// This test checks that a waiting monitor on a remote or guest node is paused by maintenance mode, and resumes
// afterward. The connection is disturbed during the monitor's start delay.
func TestWaitingRemoteMonitorIsPausedAndResumed(t *testing.T) {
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

// This test checks that a monitor with a start delay is started even if its node is disturbed when the DC orders it.
// The DC does not wait for the result of such a monitor.
func TestDelayedMonitorStartsAfterDisturbedOrder(t *testing.T) {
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

// This test checks that a service is left alone after a maintenance that began during a network outage of its remote
// node. The cluster cannot cancel the monitor then, so the monitor sees the service while it is stopped by hand.
func TestMonitorResultFromMaintenanceIsIgnoredAfterReconnect(t *testing.T) {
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

// This test checks that a lost remote node is recovered while the monitor of its connection waits for its start delay.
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
