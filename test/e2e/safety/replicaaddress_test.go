// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the IP address of a bundle's replica stops only after the replica's service has stopped,
// even if the address has been removed from the configuration.
func TestBundleReplicaKeepsItsIPAddressUntilItsServiceStops(t *testing.T) {
	const (
		bundle = tracedDatabase + "bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db"
		watch  = "|sh echo 3 >slow.stop.db; sed -i 's/^stop)$/stop) if has up.db.*@$m; then note VIOLATION: db still runs; fi/' " +
			"ocf/heartbeat/IPaddr2"
		check = "|event stop box-ip-127.0.0.22|idle"
	)
	runNestedCases(t, map[string]string{
		"control":        bundle + watch + "|crm resource stop box" + check,
		"fewer replicas": bundle + watch + `|edit replicas="2" replicas="1"` + check,
		"new addresses":  bundle + watch + `|edit "127.0.0.21" "127.0.0.31"` + check,
	})
}

// This test checks that a replica that is removed from its bundle stops its service normally instead of being
// fenced. As on a real host, the replica becomes unreachable once its IP address has stopped.
func TestRemovedReplicaStaysReachableUntilServiceStops(t *testing.T) {
	const (
		bundle = tracedDatabase + "bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
			"location lead box role=Promoted 100: box-1"
		drop  = `nft "table ip test { chain in { type filter hook input priority 0; ip daddr $OCF_RESKEY_ip drop; }; }"`
		cut   = "|sh echo 2 >slow.demote.db; sed -i 's/^stop)$/stop) " + drop + "/' ocf/heartbeat/IPaddr2"
		check = "|event stop box-podman-1|sh grep -q 'stop db box-podman-1' events.log"
	)
	runNestedCases(t, map[string]string{
		"control":        bundle + cut + "|crm resource stop box" + check,
		"fewer replicas": bundle + cut + `|edit replicas="2" replicas="1"` + check,
	})
}
