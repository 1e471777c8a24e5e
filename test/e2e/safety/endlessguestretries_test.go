// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a service moves to a cluster node if its guest node cannot be started. The guest crashes,
// and every later start of its container fails, as it would with a damaged disk image. The cluster therefore never
// tries to connect to the guest.
func TestServiceLeavesGuestWhoseContainerNoLongerStarts(t *testing.T) {
	const (
		config = tracedGuest + tracedService + "location far svc 200: g\n"
		crash  = `|sh sed -i 's/^start)$/& if [ $r = vm ]; then sleep 5; note fails; exit 1; fi/' ocf/test/traced; ` +
			"kill -9 $(cat up.vm.*)|event stop vm"
	)
	steps := crash + "|file up.svc.node*"
	runWalkCases(t, map[string]string{
		"control":   config + steps,
		"expiry":    config + "rsc_defaults failure-timeout=6s" + steps,
		"not fatal": config + "property start-failure-is-fatal=false" + steps,
	})
}

// This test checks that the healthy replica of a bundle is promoted if the other replica stays unreachable. The
// promoted replica crashes, and its remote daemon is unreachable after every restart of its container.
func TestHealthyReplicaIsPromotedInsteadOfUnreachableReplica(t *testing.T) {
	const (
		config = tracedDatabase + databaseBundle
		crash  = `|file top.db.box-podman-0*|sh sed -i 's/^start)$/& ` +
			`if [ "$ip" = 127.0.0.21 ]; then ip=127.0.0.99; fi/' ocf/heartbeat/podman; ` +
			"kill -9 $(cat up.box-podman-0.*)|event stop box-podman-0"
	)
	steps := crash + "|file top.db.box-podman-1*"
	const withoutPreference = "|crm configure delete lead|idle"
	runWalkCases(t, map[string]string{
		"control":              config + withoutPreference + steps,
		"expiry":               config + "rsc_defaults failure-timeout=20s" + withoutPreference + steps,
		"not fatal":            config + "property start-failure-is-fatal=false" + withoutPreference + steps,
		"preferred by default": config + steps,
		"preferred with retry": config + "rsc_defaults failure-timeout=20s" + steps,
	})
}

// This test checks that a service keeps running on a cluster node while the cluster repeatedly tries to start a guest
// node. The service would prefer to run in that guest. Every start of the guest's container fails. The expiry of those
// failures must not stop the service.
func TestServiceKeepsRunningWhileGuestFailsToStart(t *testing.T) {
	const (
		config = tracedGuest + tracedService + "location far svc 200: g\n"
		steps  = `|sh sed -i 's/^start)$/& if [ $r = vm ]; then sleep 1; note fails; exit 1; fi/' ocf/test/traced; ` +
			"kill -9 $(cat up.vm.*)|file up.svc.node*|wait 30000|never stop svc node"
	)
	runWalkCases(t, map[string]string{
		"control": config + steps,
		"expiry":  config + "rsc_defaults failure-timeout=15s" + steps,
	})
}

// This test checks that the service is recovered on a cluster node if the host of a guest node fails and the guest
// stays unreachable. The guest boots on other hosts, but its remote daemon never answers.
func TestServiceLeavesUnreachableGuestAfterLossOfHost(t *testing.T) {
	const config = "primitive vm ocf:test:traced params guest=127.0.0.15 " +
		"meta remote-node=g remote-addr=127.0.0.15 remote-connect-timeout=6s op monitor interval=2s\n" +
		"location host vm 100: node3\n" + tracedService + "location far svc 200: g\n"
	const loss = `|sh sed -i 's/-address $ip/-address 127.0.0.99/' ocf/test/traced|off 3|event fenced node3`
	runWalkCases(t, map[string]string{
		"in use": config + "rsc_defaults failure-timeout=6s" + loss + "|file up.svc.node*",
		"idle": config + "location home svc 300: node3\nrsc_defaults failure-timeout=6s" + loss +
			"|file up.svc.node*",
	})
}
