// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the cluster keeps track of a service inside a guest node whose
// container has failed to stop. Each case removes the guest node from the configuration and
// clears the failure in a different way. The service must stay blocked in all cases. The test
// also checks that an administrator can unblock the service with "stonith_admin --confirm".
func TestFailedStopOfRemovedGuestBlocksRecovery(t *testing.T) {
	const (
		blocks  = "op_defaults on-fail=block\n"
		running = tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle"
		stuck   = running + "|sh touch fail.stop.svc fail.stop.vm"
		remove  = "|crm -F configure delete vm|sleep 4"
		cleanup = "|try crm resource cleanup"
		settle  = "|sleep 8"
		confirm = "|sh kill -9 $(cat up.vm.node3); rm up.vm.node3 up.svc.vm@node3|stonith_admin --confirm g|sleep 2" +
			"|crm resource cleanup|file up.svc.node*"
	)
	runWalkCases(t, map[string]string{
		"control": blocks + stuck + remove + cleanup + settle,
		"failure expires": blocks + "rsc_defaults rsc_expiry: failure-timeout=5s\nproperty cluster-recheck-interval=3s\n" +
			stuck + remove + settle + settle,
		"two refreshes":       blocks + stuck + remove + "|try crm resource refresh|sleep 2|try crm resource refresh" + settle,
		"fencing is disabled": "property stonith-enabled=false\n" + stuck + remove + cleanup + "|sleep 3|never start svc" + confirm,
		"cleanup in maintenance": blocks + stuck + "|crm resource stop vm|sleep 4|crm configure property maintenance-mode=true" +
			cleanup + remove + "|crm configure property maintenance-mode=false" + settle,
		"service is cleaned up first": blocks + running + "|sh touch fail.stop.svc fail.stop.vm|crm resource stop svc|sleep 3" +
			"|sh echo 5 >slow.stop.vm" + remove + cleanup + "|sleep 4" + cleanup + "|crm resource start svc" + settle,
	})
}

// This test checks that cleaning up a container's failed stop does not make the cluster forget
// the service inside the container. That service must not be started or promoted elsewhere
// until the container is down. The cases include a container that is no longer configured as a
// guest node, a container that runs on a remote node, and a daemon restart before the cleanup.
func TestCleanupOfReconfiguredContainerDoesNotDuplicateItsService(t *testing.T) {
	const (
		blocks = "op_defaults on-fail=block\n"
		guest  = blocks + tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle" +
			"|sh touch fail.stop.svc fail.stop.vm"
		cleanup = "|sleep 4|try crm resource cleanup"
		settle  = "|sleep 8"
		plain   = "|crm resource meta vm delete remote-node"
		replica = blocks + tracedRemote + tracedDatabase +
			"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 add-host=false primitive db\n" +
			"location first box 2000: node1\nlocation second box 1000: node4\nlocation not2 box -inf: node2\n" +
			"location not3 box -inf: node3\n" +
			"location top box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0" +
			"|file top.db.box-podman-1@node4|idle|sh touch fail.demote.db fail.stop.box-podman-1" +
			`|edit replicas="2" replicas="1"|event stop box-podman-1 node4 fails`
	)
	runWalkCases(t, map[string]string{
		"no longer a guest":       guest + plain + cleanup + settle,
		"replica on remote node":  replica + cleanup + "|sleep 2|try crm resource refresh" + settle,
		"controller restarts":     guest + "|crm -F configure delete vm|sleep 3|crash 3 crmd" + cleanup + settle,
		"executor restarts":       guest + "|crm -F configure delete vm|sleep 3|crash 3 lrmd" + cleanup + settle,
		"remote connection moves": replica + "|sleep 2|crm resource ban node4 node3" + cleanup + settle,
		"only the guest is cleaned": guest +
			"|crm -F configure delete vm|sleep 3|try crm_resource --refresh -N g|try crm_resource --refresh -r g" + cleanup + settle,
	})
}

// This test checks that a service does not start in a guest node's new container while it
// still runs in the old container. An administrator deletes the old container, which then
// fails to stop, and adds a new container with the same guest node name. In the control cases,
// the new container has a different node name.
func TestServiceWaitsUntilOldGuestContainerStops(t *testing.T) {
	const (
		blocks = "op_defaults on-fail=block\n"
		stuck  = tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle|sh touch fail.stop.svc fail.stop.vm"
		remove = "|crm -F configure delete vm|event stop vm node3 fails"
		settle = "|sleep 10"
	)
	add := func(guest string) string {
		return "|load primitive vm2 ocf:test:traced params guest=127.0.0.16 meta remote-node=" + guest +
			" remote-addr=127.0.0.16 op monitor interval=2s\nlocation host2 vm2 100: node2\nlocation inside2 svc 200: " + guest
	}
	const (
		slowFencing  = "|sh sed -i 's/sleep 3;/sleep 8;/' node?/usr/sbin/fence_recorded"
		removeAtOnce = "|cibadmin -D --xpath //rsc_location[@id='host']|cibadmin -D --xpath //rsc_location[@id='inside']" +
			"|cibadmin -D --xpath //primitive[@id='vm']|event stop vm node3 fails"
		rename = "|crm configure property maintenance-mode=true|crm -F configure delete vm"
		resume = "|crm configure property maintenance-mode=false"
	)
	runWalkCases(t, map[string]string{
		"control blocked":        blocks + stuck + remove + add("h") + settle,
		"blocked":                blocks + stuck + remove + add("g") + settle,
		"control default policy": stuck + slowFencing + removeAtOnce + add("h") + settle,
		"default policy":         stuck + slowFencing + removeAtOnce + add("g") + settle,
		"control in one step":    stuck + rename + add("h") + resume + settle,
		"in one step":            stuck + rename + add("g") + resume + settle,
	})
}
