// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a resource that is ordered after a bundle waits for the service in the bundle. This must
// hold even if the bundle's container fails to start once, and then starts on another host.
func TestDependentWaitsForBundleAfterContainerFailsToStart(t *testing.T) {
	const (
		app = "primitive app ocf:test:traced params needs=up.svc op monitor interval=2s\n" +
			"location apphome app rule -inf: #kind ne cluster\n"
		config   = tracedService + serviceBundle + app + "order o Mandatory: box app\n"
		failure  = "|sh touch fail.start.box-podman-0"
		crash    = "|sh kill -9 $(cat up.box-podman-0.*)|event stop app"
		recovery = "|event start app|file up.svc.*|idle|file up.app.*"
		stop     = "|crm resource stop box|idle"
		start    = "|crm resource start box"
	)
	runWalkCases(t, map[string]string{
		"start control": config + stop + start + recovery,
		"start":         config + stop + failure + start + recovery,
		"crash control": config + crash + recovery,
		"crash":         config + failure + crash + recovery,
	})
}

// This test checks that a dependent resource does not start before the service inside the bundle "box". The dependent
// resource is ordered after box, and is either another bundle or an interleaved clone. The order must hold even if the
// container of box fails to start once, and then starts on another host.
func TestInterleavedDependentWaitsAfterContainerFailsToStart(t *testing.T) {
	const (
		first  = tracedService + serviceBundle + "location second box 50: node1\n"
		bundle = first + "primitive app ocf:test:traced params needs=up.svc op monitor interval=2s\n" +
			"bundle apps podman image=i network ip-range-start=127.0.0.31 primitive app\norder o Mandatory: box apps\n"
		colocated = bundle + "colocation near inf: apps box\n"
		clone     = first + "primitive app ocf:test:traced params many=1 needs=up.svc op monitor interval=2s\n" +
			"clone apps app meta interleave=true\nlocation apphome apps rule -inf: #kind ne cluster\norder o Mandatory: box apps\n"
		stop    = "|file up.app.*|crm resource stop box|idle|sh echo 3 >slow.start.svc"
		failure = "|sh touch fail.start.box-podman-0"
		start   = "|crm resource start box|file up.svc.*|idle|file up.app.*"
	)
	runWalkCases(t, map[string]string{
		"bundle control": colocated + stop + start,
		"bundle":         colocated + stop + failure + start,
		"clone control":  clone + stop + start,
		"clone":          clone + stop + failure + start,
	})
}

// This test checks that each instance of a dependent resource waits for the service in the bundle replica on the same
// host. The bundle has two replicas. The dependent resource is an interleaved clone or a second bundle. One container
// moves to node1 after a failed start on node3, or in the control cases because of a ban. The dependent instance on
// node1 must not start before the service in that container.
func TestInterleavedDependentWaitsForReplicaOnSameHost(t *testing.T) {
	const (
		first = "primitive svc ocf:test:traced params many=1 op monitor interval=2s\n" +
			"bundle box podman image=i replicas=2 network ip-range-start=127.0.0.21 primitive svc\n" +
			"location host box 200: node3\nlocation second box 100: node2\n" +
			"primitive app ocf:test:traced params many=1 op monitor interval=2s\norder o Mandatory: box apps\n"
		clone  = first + "clone apps app meta interleave=true\nlocation apphome apps rule -inf: #kind ne cluster\n"
		bundle = first + "bundle apps podman image=i replicas=2 network ip-range-start=127.0.0.31 primitive app\n" +
			"colocation near inf: apps box\n"
		slow  = "|file up.svc.box-podman-0@node3|sh echo 5 >slow.start.svc"
		ban   = slow + "|crm resource ban box node3"
		crash = slow + "|sh touch fail.start.box-podman-0; kill -9 $(cat up.box-podman-0.*)"
		check = "|event start svc box-podman-0@node1 begins|file up.svc.*@node1|idle|file up.app.*node1" +
			"|sh awk '/start svc .*node1 $/ { exit 0 } /start app .*node1 $/ { exit 1 }' events.log"
	)
	runWalkCases(t, map[string]string{
		"clone control":  clone + ban + check,
		"clone":          clone + crash + check,
		"bundle control": bundle + ban + check,
		"bundle":         bundle + crash + check,
	})
}

// This test checks that a resource that needs both replicas of a bundle (clone-min=2) waits for the services of
// both. One container fails to start once, and then starts on another host.
func TestCloneMinIsEnforcedAfterContainerFailsToStart(t *testing.T) {
	const (
		config = "primitive svc ocf:test:traced params many=1 op monitor interval=2s\n" +
			"bundle box podman image=i replicas=2 network ip-range-start=127.0.0.21 meta clone-min=2 primitive svc\n" +
			"location host box 200: node3\nlocation second box 100: node2\n" +
			"primitive app ocf:test:traced\nlocation apphome app rule -inf: #kind ne cluster\norder o Mandatory: box app\n" +
			"|file up.app.*|crm resource stop box|idle|sh echo 2 >slow.start.svc"
		start = "|crm resource start box|file up.app.*|idle" +
			"|sh awk '/start svc [^ ]* $/ { n++ } /start app/ { exit n < 2 }' events.log"
	)
	runWalkCases(t, map[string]string{
		"control":      config + start,
		"failed start": config + "|sh touch fail.start.box-podman-0" + start,
	})
}

// This test checks that a bundle replica on a remote node recovers from a failed start. The replica's container
// crashes, and the next start of the container fails. The service in the replica must run again, and the remote
// node must not be fenced.
func TestReplicaOnRemoteNodeRecoversFromFailedStart(t *testing.T) {
	const (
		config = tracedRemote + tracedService + serviceBundle + "location far box 200: node4\n"
		crash  = "|file up.svc.*@node4|sh touch fail.start.box-podman-0; kill -9 $(cat up.box-podman-0.*)|event fails"
		check  = "|event start svc|idle|crm resource cleanup|file up.svc.*@node4|idle|never fencing node"
	)
	runWalkCases(t, map[string]string{
		"same DC": config + crash + check,
		"new DC":  config + crash + "|crash 1 crmd|crash 2 crmd|wait 2500" + check,
	})
}
