// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a service that was started by hand in a guest node does not start a second time. The guest
// and the service are both disabled at first. In maintenance mode, an administrator enables both, starts them by
// hand where they last ran, and refreshes all resources. The maintenance then ends.
func TestServiceInManuallyBootedGuestRunsOnce(t *testing.T) {
	const (
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n" +
			"location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n"
		stop = "|file up.svc.vm@node2|crm resource stop svc|idle|crm resource stop vm|idle" +
			"|crm configure property maintenance-mode=true|idle|crm resource start vm|crm resource start svc"
		noPreference = "|crm configure delete far"
		noDaemon     = `|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced; echo 3 >slow.stop.vm`
		boot         = "|crm_resource --force-start -r vm|file up.vm.node2|sh touch up.svc.vm@node2|crm resource refresh|idle" +
			"|crm configure property maintenance-mode=false|idle|file up.svc.*"
	)
	runWalkCases(t, map[string]string{
		"control":            guest + stop + boot,
		"unreachable daemon": guest + stop + noDaemon + boot,
		"still disabled":     guest + strings.Replace(stop, "|crm resource start vm", "", 1) + "|sh echo 3 >slow.stop.vm" + boot,
		"no preference":      guest + stop + noPreference + boot,
		"other preference":   guest + stop + noPreference + "|load location home svc 100: node1" + boot,
		"still unmanaged": guest + stop + "|load location home svc 300: node1|crm resource unmanage vm" + boot +
			"|never start svc node",
	})
}

// This test checks that a service does not start elsewhere while the container of its guest node is being probed.
// During a storage outage, both the guest and the service fail to start. After the outage, an administrator turns
// on maintenance for the guest's host and for the service. The administrator starts the guest and the service by
// hand, and refreshes all resources. The maintenance ends while the container's probe is still running. In the
// control case, the cluster does not try to restart the guest during the outage.
func TestServiceWaitsForProbeOfManuallyStartedContainer(t *testing.T) {
	const (
		config = tracedGuest + "location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n"
		outage = `|sh sed -i 's/^start)$/& if [ -e outage ]; then note fails; exit 1; fi/' ocf/test/traced; touch outage; ` +
			"kill -9 $(cat up.vm.*)|event start svc node1 fails|event start svc node2 fails|event start svc node3 fails|idle"
		repair = "|crm node maintenance node2|crm resource maintenance svc on|idle|sh rm outage|crm_resource --force-start -r vm" +
			"|file up.vm.node2|sh touch up.svc.vm@node2; echo 3 >slow.monitor.vm|crm resource refresh" +
			"|crm node ready node2|crm resource maintenance svc off|idle|file up.svc.vm@node2"
	)
	runWalkCases(t, map[string]string{
		"control":      config + "rsc_defaults migration-threshold=1" + outage + repair,
		"failed start": config + outage + repair,
		"with waiting": config + outage + strings.Replace(repair, "crm resource refresh", "crm -w resource refresh", 1),
	})
}

// This test checks that a bundle does not get two promoted instances after a switchover by hand. One replica is
// down because the bundle is banned from node2. In maintenance mode, an administrator starts that replica's
// container on node2, moves the promoted role to the replica, and refreshes all resources. The ban still applies,
// so the cluster stops the container after the maintenance. The cluster must not promote another instance until
// the container has stopped.
func TestPromotionWaitsUntilManuallyStartedReplicaStops(t *testing.T) {
	const (
		config = tracedDatabase + "bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
			"location host box 200: node2\nlocation second box 100: node3\nlocation away box -inf: node1\n" +
			"|crm resource ban box node2|file top.db.box-podman-1*|idle|crm configure property maintenance-mode=true|idle"
		repair = "|crm_resource --force-start -r box-ip-127.0.0.21|crm_resource --force-start -r box-podman-0|file up.box-podman-0.node2" +
			"|sh rm top.db.*; touch up.db.box-podman-0@node2 top.db.box-podman-0@node2; echo 3 >slow.stop.box-podman-0" +
			"|crm -w resource refresh|idle|crm configure property maintenance-mode=false|idle|file top.db.*"
	)
	runWalkCases(t, map[string]string{
		"control":      config + "|crm resource clear box" + repair,
		"still banned": config + repair,
	})
}
