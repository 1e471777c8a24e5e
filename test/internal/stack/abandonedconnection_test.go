// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a healthy remote node is not fenced when the last two available
// cluster nodes enter standby at almost the same time. The first standby makes the remote
// connection begin to migrate. The second standby leaves no node that can host the connection.
// Probes are disabled, and no fault is injected. The control cases either enable probes or let
// the migration finish first.
func TestClusterWideStandbyCausesNoRemoteFencing(t *testing.T) {
	const text = "cluster compute-time=%s\nremote\nresource name=vm prefer=far\nstandby node=node3 for=100s\n" +
		"standby node=node1 for=30s after=15s\nstandby node=node2 for=30s after=%s\nwrite after=40s"
	withoutProbes := func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}
	withoutDiscovery := func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", "discovery", "rsc", "far", "node", "node2", "score", "0", "resource-discovery", "never")
	}
	for _, c := range []struct {
		name, computeTime, gap string
		edit                   func(*etree.Element)
	}{
		{"control with probes", "5ms", "15ms", nil},
		{"control after the migration", "5ms", "300ms", withoutProbes},
		{"during migrate_to", "5ms", "15ms", withoutProbes},
		{"during migrate_to without discovery", "5ms", "15ms", withoutDiscovery},
	} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 6 {
				trace, failure := variant{text: fmt.Sprintf(text, c.computeTime, c.gap), edit: c.edit}.play(t, timing)
				before, _, isFenced := strings.Cut(trace, "the fence agent starts: reboot far")
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				} else if isFenced {
					t.Errorf("timing %d: far is fenced; migrate_from had succeeded: %t", timing,
						strings.Contains(before, "Result of migrate_from operation for far on node2: 0"))
				}
			}
		})
	}
}

// This test checks that a remote node is not fenced if the migration of its connection
// resource completes during a scheduler run. To get that timing, the test freezes the remote
// node for one second, which delays migrate_from without making it fail.
func TestConnectionMigrationDuringSchedulerRunCausesNoFencing(t *testing.T) {
	const text = "cluster compute-time=100ms\nremote\nresource name=vm prefer=far\nstandby node=node3 for=100s\n" +
		"freeze node=far for=1s after=17s\nstandby node=node1 for=30s after=1ms\nstandby node=node2 for=30s after=980ms\nwrite after=40s"
	const fencing = "the fence agent starts: reboot far"
	playRemoteCases(t, nil, fencing, remoteCase{"control with probes", text})
	playRemoteCases(t, func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}, fencing,
		remoteCase{"control with an earlier command", strings.Replace(text, "980ms", "600ms", 1)},
		remoteCase{"arrival during scheduling", text})
}
