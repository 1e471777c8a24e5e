// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that the cluster probes a repaired guest node before it starts the guest's service anywhere.
// The guest has failed to start, and its service has moved to a cluster node. In maintenance mode, an
// administrator boots the guest, moves the service back by hand, and refreshes all resources. The maintenance then
// ends. In the control cases, the guest is down for a reason other than a failed start.
func TestRepairedGuestIsProbedBeforeServiceStartsElsewhere(t *testing.T) {
	const (
		config = tracedGuest + "location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n"
		crash  = "kill -9 $(cat up.vm.*)"
		moved  = "|file up.svc.node*|idle|crm configure property maintenance-mode=true|idle"
		repair = "|crm_resource --force-start -r vm|file up.vm.node2|sh rm up.svc.node*; touch up.svc.vm@node2" +
			"|crm resource refresh|idle|crm configure property maintenance-mode=false|idle|file up.svc.vm@node2|never start svc node"
		forget = "|sh : >events.log"
	)
	runWalkCases(t, map[string]string{
		"control after a ban":   config + "|crm resource ban vm node2" + moved + "|crm resource clear vm" + forget + repair,
		"control after a crash": config + "rsc_defaults migration-threshold=1|sh " + crash + moved + forget + repair,
		"failed start":          config + "|sh touch fail.start.vm; " + crash + moved + forget + repair,
	})
}

// This test checks that a service that was started by hand in a repaired guest node does not start a second time.
// The guest crashes during a storage outage, and neither the guest nor the service can start anywhere. After the
// outage, an administrator turns on maintenance mode, starts both by hand where they last ran, and refreshes all
// resources. The maintenance then ends. In the control case, the cluster never tries to start the guest.
func TestServiceInRepairedGuestDoesNotStartTwice(t *testing.T) {
	const (
		config = tracedGuest + "location only vm rule -inf: #uname ne node2\n" + tracedService + "location far svc 200: g\n"
		outage = `|sh sed -i 's/^start)$/& if [ -e outage ]; then note fails; exit 1; fi/' ocf/test/traced; touch outage; ` +
			"kill -9 $(cat up.vm.*)|event start svc node1 fails|event start svc node2 fails|event start svc node3 fails|idle"
		repair = "|crm configure property maintenance-mode=true|idle|sh rm outage|crm_resource --force-start -r vm" +
			"|file up.vm.node2|sh touch up.svc.vm@node2|crm resource refresh|idle" +
			"|crm configure property maintenance-mode=false|idle|file up.svc.vm@node2"
	)
	runWalkCases(t, map[string]string{
		"control":      config + "rsc_defaults migration-threshold=1" + outage + repair,
		"failed start": config + outage + repair,
	})
}

// This test checks that the cluster probes a guest node after its remote daemon has been repaired, and does not
// start the service elsewhere. The cluster has started the guest, but the daemon does not answer. In maintenance
// mode, an administrator repairs the daemon, moves the service back by hand, and refreshes only the service and
// the connection.
func TestGuestIsProbedAfterRemoteDaemonIsRepaired(t *testing.T) {
	runWalkCases(t, map[string]string{
		"repair": "primitive vm ocf:test:traced params guest=127.0.0.15 " +
			"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n" +
			"location only vm rule -inf: #uname ne node2\nproperty start-failure-is-fatal=false\n" +
			tracedService + "location far svc 200: g\n" +
			`|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced; kill -9 $(cat up.vm.*)` +
			"|file up.svc.node*|file up.vm.node2|crm configure property maintenance-mode=true|idle" +
			`|sh sed -i 's/-address 127.0.0.99/-address $ip/' ocf/test/traced; kill -9 $(cat up.vm.*); rm up.vm.*` +
			"|crm_resource --force-start -r vm|sh rm up.svc.node*; touch up.svc.vm@node2; : >events.log" +
			"|crm resource refresh svc|crm resource refresh g|idle" +
			"|crm configure property maintenance-mode=false|idle|file up.svc.vm@node2|never start svc node",
	})
}

// This test checks that a bundle does not get two promoted instances after a replica has been repaired by hand.
// The replica's container fails to start. In maintenance mode, an administrator starts the container, moves the
// promoted role to that replica, and refreshes all resources. The maintenance then ends. In the control case, the
// replica is down because of a ban.
func TestInstanceInRepairedReplicaIsProbedBeforePromotion(t *testing.T) {
	const (
		config = tracedDatabase + "bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
			"location host box 200: node2\nlocation second box 100: node3\nlocation away box -inf: node1\n"
		crash  = "kill -9 $(cat up.box-podman-0.node2)|event stop box-podman-0|file top.db.box-podman-1*|idle"
		repair = "|crm configure property maintenance-mode=true|idle|crm_resource --force-start -r box-ip-127.0.0.21" +
			"|crm_resource --force-start -r box-podman-0|file up.box-podman-0.node2" +
			"|sh rm top.db.*; touch up.db.box-podman-0@node2 top.db.box-podman-0@node2|crm resource refresh|idle" +
			"|crm configure property maintenance-mode=false|idle|file top.db.*"
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource ban box node2|file top.db.box-podman-1*|idle" +
			strings.Replace(repair, "|idle", "|idle|crm resource clear box", 1),
		"failed start": config + "|sh touch fail.start.box-podman-0; " + crash + repair,
	})
}
