// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// followsBase colocates the service with the resource "base", which stays on node4 only because of its stickiness.
const followsBase = "primitive base ocf:test:traced\nlocation b base 1: node4|idle|load colocation with inf: svc base\n" +
	"rsc_defaults resource-stickiness=500\nlocation far svc 0: node4\nlocation b base 10: node1\n"

// This test checks that a cold start of the cluster nodes does not cause a second copy of a service. The service
// keeps running on the remote node node4. The connection to node4 is ordered after the resource "link", which is a
// member of the group "net". The only order constraint of the service is optional, and starts the service before
// that group.
func TestColdStartDoesNotDuplicateRemoteServiceOrderedBeforeAGroup(t *testing.T) {
	steps := func(config string) string {
		return tracedRemote + tracedService + "location far svc 200: node4" + stepsRemoteLink +
			"|load primitive extra ocf:test:traced\ngroup net link extra|idle|load order route Mandatory: link node4\n" + config +
			"|idle|file up.svc.node4" + stepsSlowReturn + "|file up.link.*"
	}
	const sticky = "rsc_defaults resource-stickiness=500\nlocation far svc -10: node4\n"
	runNestedCases(t, map[string]string{
		"control":   steps(sticky + "order turn Optional: svc link"),
		"sticky":    steps(sticky + "order turn Optional: svc net"),
		"colocated": steps(followsBase + "order turn Optional: svc net"),
	})
}

// This test checks that a cold start of the cluster nodes does not cause a second copy of a service. The service keeps
// running on the remote node node4. The service is ordered only before the connection to another remote node, node5.
// The connection to node4 has a prerequisite that is banned from both remote nodes.
func TestColdStartDoesNotDuplicateServiceOrderedBeforeAnotherRemoteNode(t *testing.T) {
	steps := func(config string) string {
		return tracedRemote + tracedService + "location far svc 200: node4" + stepsRemoteLink +
			"|sh mkdir -p node5/etc; cp -a node4/etc/pacemaker node5/etc; " +
			"QUORATE_ROOT=$PWD/node5 setsid remoted -root $PWD/node5 -address 127.0.0.15 >>node5.log 2>&1 </dev/null &" +
			"|load primitive node5 ocf:pacemaker:remote params server=127.0.0.15|idle" +
			"|load location there link -inf: node5\nlocation away svc -inf: node5\n" + config + "|idle|file up.svc.node4" + stepsSlowReturn
	}
	const order = "order turn Mandatory: svc node5"
	runNestedCases(t, map[string]string{
		"control":   steps(followsBase + order + "|load location there link resource-discovery=never -inf: node5"),
		"mandatory": steps(followsBase + order),
		"optional":  steps(followsBase + "order turn Optional: svc node5"),
		"rule":      steps(order + stepsAdmit("node4", banningRule)),
	})
}

// This test checks that a restart of the cluster does not cause a second copy of a service that keeps running on
// the remote node node4. The resource "app" is ordered after the service, and the connection resource of node4 is
// colocated with app. No order constraint links the connection to the service or to app.
func TestColocatedRemoteConnectionDoesNotDuplicateService(t *testing.T) {
	steps := func(colocation, discovery string) string {
		return tracedRemote + tracedService + "location far svc 200: node4" +
			"|load primitive app ocf:test:traced\nlocation near app 100: node3\norder needs Mandatory: svc app|idle" +
			"|load colocation beside " + colocation + ": node4 app" + discovery + "|idle|file up.svc.node4" + stepsSlowReturn
	}
	runNestedCases(t, map[string]string{
		"control":   steps("1000", stepsAdmit("node4", exclusiveRule)),
		"exclusive": steps("inf", stepsAdmit("node4", exclusiveRule)),
	})
}

// This test checks that a guest node can move to another host even if its container is part of an optional,
// asymmetrical order constraint.
func TestGuestCanMoveDespiteOptionalOrdering(t *testing.T) {
	const clone = tracedGuest + "primitive mon ocf:test:traced params many=1\nclone mons mon\n"
	const moves = "|crm node standby node3|file up.vm.node[12]"
	runNestedCases(t, map[string]string{
		"control":  clone + "order turn Mandatory: mons vm" + moves,
		"optional": clone + "order turn Optional: mons vm symmetrical=false" + moves,
	})
}

// This test checks that a cold start does not get stuck on a colocation of a remote node's connection resource.
// The connection is colocated with the resource "app", and app is ordered after the service. The service and app
// must both start, even if startup probes are disabled.
func TestColocatedRemoteConnectionDoesNotBlockColdStart(t *testing.T) {
	steps := func(probes string) string {
		return tracedRemote + tracedService + "location home svc 200: node1" +
			"|load primitive app ocf:test:traced\nlocation near app 100: node3\norder needs Mandatory: svc app|idle" +
			"|load colocation beside inf: node4 app\nproperty enable-startup-probes=" + probes + "|idle" + stepsColdStart + "|file up.app.*"
	}
	runNestedCases(t, map[string]string{"control": steps("true"), "no probes": steps("false")})
}
