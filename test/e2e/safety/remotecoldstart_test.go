// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	stepsReadyNodes = "|crm_attribute -n ready -v 1 -N node3|crm_attribute -n ready -v 1 -l reboot -N node4"
	stepsRemoteLink = "|load primitive link ocf:test:traced\nlocation here link -inf: node4|idle|load order route Mandatory: link node4|idle"
	stepsSlowReturn = "|never VIOLATION|sh echo 3 >slow.start.link" + stepsColdStart + "|sleep 10"
)

// This test checks that a cold start of the cluster nodes does not start a second copy of a service. The service keeps
// running on the remote node node4. The connection to node4 has to wait for a slow prerequisite. Each case uses
// different constraints.
func TestServiceAwaitsRemoteNodeAfterColdStart(t *testing.T) {
	steps := func(config string) string {
		return tracedRemote + tracedService + "location far svc 200: node4" + stepsReadyNodes + stepsRemoteLink +
			"|load " + config + "|idle|file up.svc.node4" + stepsSlowReturn
	}
	const app, usable = "primitive app ocf:test:traced\n", "location usable svc " + exclusiveRule
	runNestedCases(t, map[string]string{
		"control":         steps(usable),
		"last member":     steps(app + "group both svc app\nlocation usable app " + exclusiveRule),
		"score attribute": steps("location usable svc resource-discovery=exclusive rule ready: defined #uname"),
		"serialized":      steps("order turn Serialize: svc link"),
		"optional":        steps("order turn Optional: svc link\nlocation usable svc " + banningRule),
		"no discovery":    steps("location far svc 201: node4|crm_attribute -N node4 -n resource-discovery-enabled -v false"),
		"pattern":         steps("location usable /^sv/ " + exclusiveRule),
		"opt-in":          steps("location all /^[^s]/ 1: node3\nlocation far svc rule 200: defined ready\nproperty symmetric-cluster=false"),
		"no probes":       steps("property enable-startup-probes=false\nrsc_defaults resource-stickiness=500\nlocation far svc -10: node4"),
		"asymmetric":      steps("order turn Optional: svc link symmetrical=false"),
		"role ban":        steps("location usable svc role=Promoted -inf: node4"),
		"two rules":       steps("location usable svc resource-discovery=never rule -inf: #kind eq remote and not_defined ready"),
	})
}

// This test checks that an optional or serializing order constraint does not cause a second copy of a service
// after a cold start of the cluster nodes. The service keeps running on the remote node node4. It is not banned
// from node4, and is not part of a mandatory order constraint.
func TestOptionalOrderingDoesNotDuplicateRemoteService(t *testing.T) {
	steps := func(config string) string {
		return tracedRemote + tracedService + "location far svc 200: node4" + stepsRemoteLink +
			"|load " + config + "|idle|file up.svc.node4" + stepsSlowReturn + "|file up.link.*"
	}
	const sticky = "rsc_defaults resource-stickiness=500\nlocation far svc -10: node4\n"
	const follows = "primitive base ocf:test:traced\nlocation b base 1: node4|idle|load colocation with inf: svc base\n" +
		"rsc_defaults resource-stickiness=500\nlocation far svc 0: node4\nlocation b base 10: node1\n"
	runNestedCases(t, map[string]string{
		"sticky control":       steps(sticky),
		"sticky":               steps(sticky + "order turn Optional: svc node4"),
		"colocated control":    steps(follows),
		"colocated":            steps(follows + "order turn Optional: svc node4"),
		"colocated serialized": steps(follows + "order turn Serialize: svc link"),
		"indirect":             steps("order turn Optional: svc link"),
		"serialized":           steps("order turn Serialize: svc link"),
		"direct":               steps("order turn Optional: svc node4"),
	})
}

// This test checks that an optional order constraint does not cause a second promotion after a cold start of the
// cluster nodes. The promoted instance keeps running on the remote node node4. None of the constraints uses a
// rule.
func TestOptionalOrderingCausesNoDoublePromotion(t *testing.T) {
	steps := func(constraints string) string {
		return tracedRemote + tracedDatabase + "clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 200: node4" +
			"|crm_attribute -N node1 -n master-db -v 10" + stepsRemoteLink +
			"|load location lead dbs role=Promoted 0: node4\n" + constraints + "|idle|file top.db.node4" + stepsSlowReturn
	}
	runNestedCases(t, map[string]string{
		"control":  steps(""),
		"direct":   steps("order turn Optional: dbs:promote node4:start"),
		"indirect": steps("order turn Optional: dbs:promote link:start"),
		"start":    steps("order turn Optional: dbs:start link:start"),
	})
}
