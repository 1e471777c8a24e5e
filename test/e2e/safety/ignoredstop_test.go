// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// failAfterStop returns a script step that makes the next stop of a resource report an error,
// even though the resource does stop.
func failAfterStop(resource string) string {
	return "|sh for f in ocf/test/traced ocf/heartbeat/podman; do " +
		"echo 'if [ -e late.$a.$r ]; then rm late.$a.$r; note fails; exit 1; fi' >>$f; done; touch late.stop." + resource
}

const (
	ignoringService = "primitive svc ocf:test:traced op monitor interval=2s op stop interval=0 on-fail=ignore\n"
	ignoringRemote  = tracedRemote + ignoringService + "location far svc 200: node4|file up.svc.node4|idle"
	ignoringGuest   = tracedGuest + ignoringService + "location inside svc 200: g|file up.svc.vm@node3|idle"
)

// This test checks that a remote node is not fenced because of an earlier stop failure with
// on-fail=ignore. After that failure, the remote node is disconnected, and the service must
// start on a cluster node. In the control cases, the stop succeeds.
func TestIgnoredStopFailureCausesNoRemoteFencing(t *testing.T) {
	const (
		disable = "|crm resource stop svc|idle|crm resource stop node4|idle"
		restart = disable + "|crm resource start svc|sleep 6|never fencing node|sh ls up.svc.node[123]"
		// The remote daemon shuts down, and the cluster then fails to connect to it.
		shutDown = "|sh kill $(cat remote.pid)|sleep 20|never fencing node|sh ls up.svc.node[123]"
	)
	fails := failAfterStop("svc")
	runWalkCases(t, map[string]string{
		"control disabled":    ignoringRemote + restart,
		"disabled":            ignoringRemote + fails + restart,
		"control shutdown":    ignoringRemote + shutDown,
		"shutdown":            ignoringRemote + fails + shutDown,
		"shutdown after move": ignoringRemote + fails + "|crm resource ban svc node4|idle" + shutDown,
	})
}

// This test makes a service fail to stop in a guest node. Once the guest's container has stopped, that failure must not
// keep the service from starting elsewhere. In the control case, the stop succeeds.
func TestServiceThatFailedToStopMovesOnceItsGuestIsDown(t *testing.T) {
	const (
		stop   = "|crm resource stop vm|sleep 6|sh ls up.svc.node[123]"
		rename = "|crm resource stop vm|sleep 4|crm resource meta vm delete remote-node" +
			"|load primitive vm2 ocf:test:traced params guest=127.0.0.16 meta remote-node=g remote-addr=127.0.0.16\n" +
			"location host2 vm2 100: node2\nlocation inside2 svc 200: g|sleep 8|sh ls up.svc.vm2@node2"
		plain = tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle"
	)
	fails := failAfterStop("svc")
	runWalkCases(t, map[string]string{
		"stopped":             ignoringGuest + fails + stop,
		"control renamed":     ignoringGuest + rename,
		"renamed":             ignoringGuest + fails + rename,
		"fencing is disabled": "property stonith-enabled=false\n" + plain + fails + rename,
	})
}

// This test checks that the container of a guest node can be replaced after the container's
// stop has failed with on-fail=ignore.
func TestContainerIsReplacedAfterIgnoredStopFailure(t *testing.T) {
	const (
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 meta remote-node=g remote-addr=127.0.0.15 " +
			"op monitor interval=2s op stop interval=0 on-fail=ignore\nlocation host vm 100: node3\n" +
			ignoringService + "location inside svc 200: g|file up.svc.vm@node3|idle"
		swap = "|crm -F configure delete vm|sleep 4" +
			"|load primitive vm2 ocf:test:traced params guest=127.0.0.16 meta remote-node=g remote-addr=127.0.0.16\n" +
			"location host2 vm2 100: node2\nlocation inside2 svc 200: g|sleep 8|sh ls up.svc.vm2@node2"
	)
	runWalkCases(t, map[string]string{
		"guest": guest + failAfterStop("vm") + swap,
	})
}

// This test checks that an administrator can unblock the replacement of a container after a
// failed stop. A service fails to stop in a guest node, and the guest's
// container then stops. The administrator assigns the guest's node name to a new container.
// After a cleanup or "stonith_admin --confirm", the service must start in the new container.
func TestContainerCanBeReplacedOnceFailedStopIsCleared(t *testing.T) {
	const (
		plain  = tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle"
		rename = "|crm resource stop vm|event stop vm node3|sleep 2|crm resource meta vm delete remote-node" +
			"|load primitive vm2 ocf:test:traced params guest=127.0.0.16 meta remote-node=g remote-addr=127.0.0.16\n" +
			"location host2 vm2 100: node2\nlocation inside2 svc 200: g|sleep 2"
		cleanup = "|try crm resource cleanup|sleep 1|try crm resource refresh|sleep 1|try crm_resource --refresh -N g"
		confirm = "|try stonith_admin --confirm g"
		started = "|sleep 6|sh ls up.svc.vm2@node2"
	)
	fails := failAfterStop("svc")
	unfenced := "property stonith-enabled=false\n" + plain + fails + rename
	runWalkCases(t, map[string]string{
		"control default policy":  plain + fails + rename + started,
		"cleanup":                 ignoringGuest + fails + rename + cleanup + started,
		"confirmation":            ignoringGuest + fails + rename + confirm + started,
		"cleanup without fencing": unfenced + cleanup + started,
		"confirm without fencing": unfenced + confirm + started,
	})
}
