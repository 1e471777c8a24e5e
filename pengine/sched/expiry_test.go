// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"testing"
)

// expiring returns a resource that prefers n2, and whose failures expire after a minute.
func expiring(options string) string {
	return "primitive p meta.failure-timeout=60s " + options + "\nlocation l p n2 100\nran n2 p monitor rc=7\n"
}

// failedAt returns the history entry of a failed operation on n1. The operation began age seconds before testTime.
func failedAt(operation string, age int64) string {
	return fmt.Sprintf("ran n1 p %s rc=1 last-rc-change=%d", operation, testTime.Unix()-age)
}

func TestResourceStateIsUnknownAfterFailedProbeExpires(t *testing.T) {
	for _, setting := range []string{
		"", "option enable-startup-probes=false", "location never p n1 0 resource-discovery=never",
	} {
		w := scheduleOnTwoNodes(t, "", expiring("")+failedAt("monitor", 100)+"\n"+setting)
		w.checkOrder(t, "p_monitor_0@n1", "p_start_0@n2")
	}
	w := scheduleOnTwoNodes(t, "offline", expiring("")+failedAt("monitor", 100))
	w.checkOrder(t, "stonith-n1-reboot@n1", "p_start_0@n2")
}

func TestFailedProbeIsNotIgnored(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", expiring("op.monitor=0,on-fail=ignore")+failedAt("monitor", 1))
	w.checkOrder(t, "p_stop_0@n1", "p_start_0@n2")
}

func TestFailureDoesNotExpireWhileFencingIsRequired(t *testing.T) {
	for _, failure := range []string{failedAt("stop", 100), failedAt("start", 100)} {
		scheduleOnTwoNodes(t, "", expiring("op.start=0,on-fail=fence")+failure).checkOrder(t, "stonith-n1-reboot@n1", "p_start_0@n2")
	}
}

func TestFailureTimeoutBeginsWhenOperationEnds(t *testing.T) {
	config := expiring("op.start=0,on-fail=block") + failedAt("start", 100)
	scheduleOnTwoNodes(t, "", config+" exec-time=90000").checkAbsent(t, "p_st")
	scheduleOnTwoNodes(t, "", config+" exec-time=30000").checkOrder(t, "p_stop_0@n1", "p_start_0@n2")
}

// If the first run of a monitor fails, the monitor's own entry stays pending. That entry is not a later operation, so
// the failure must not expire while the recovery waits, for example for the slow stop of a dependent.
func TestFailureOfFirstMonitorDoesNotExpireBeforeRecovery(t *testing.T) {
	const key = " transition-key=5:3:0:686c0aba-0000-4000-8000-000000000013 " +
		"transition-magic=0:1;5:3:0:686c0aba-0000-4000-8000-000000000013"
	history := "ran n1 p start\nran n1 p monitor interval=10s call-id=-1 op-status=-1 rc-code=193" + key + "\n" +
		failedAt("monitor", 100) + " interval=10s" + key
	config := "primitive p meta.failure-timeout=60s op.monitor=10s\nlocation l p n1 100\nran n2 p monitor rc=7\n"
	scheduleOnTwoNodes(t, "", config+history).checkOrder(t, "p_stop_0@n1", "p_start_0@n1")
}
