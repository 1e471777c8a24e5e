// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// A guest crashes, and each later start of its container fails, as it does if the disk image is damaged. No attempt to
// connect is made. The guest's service may run on the cluster nodes, and must start there.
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

// The promoted replica of a bundle crashes, and its daemon is unreachable after each later start. The healthy replica must
// be promoted.
func TestPromotionLeavesReplicaThatNoLongerAnswers(t *testing.T) {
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

// The service has left a guest whose container fails to start. It must keep running when those failures expire, because the
// container still cannot start.
func TestServiceKeepsRunningWhileContainerIsRetried(t *testing.T) {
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

// A guest loses its host, and its daemon is unreachable after each later boot.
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
