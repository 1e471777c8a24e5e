// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a banned resource does not start elsewhere while it still runs on a reachable remote node. A
// constraint with a score of 0 turns off its probes there. The ban itself is an ordinary one.
func TestBannedResourceWithoutDiscoveryWaitsForRemoteNode(t *testing.T) {
	const (
		text = "cluster\nremote\nresource name=vm prefer=far stop=5s\n"
		ban  = "ban resource=vm node=far"
		end  = "write after=90s"
	)
	withDiscovery := func(mode string) func(*etree.Element) {
		return func(root *etree.Element) {
			document.Add(document.Section(root, "constraints"), "rsc_location",
				"id", "discovery", "rsc", "vm", "node", "far", "score", "0", "resource-discovery", mode)
		}
	}
	for _, c := range []remoteCase{
		{"power fails in maintenance", text + "maintenance for=40s\n" + ban + " after=1s\ncold-start after=2s\n" + end},
		{"power fails during the stop", text + ban + "\ncold-start on=stop\n" + end},
	} {
		playRemoteCases(t, withDiscovery("always"), "", remoteCase{"control with probes: " + c.name, c.text})
		playRemoteCases(t, withDiscovery("never"), "",
			remoteCase{"control with a move: " + c.name, strings.Replace(c.text, ban, "move resource=vm to=node3", 1)}, c)
	}
}

// This test checks that a healthy remote node is not fenced when all stacks stop at about the same time. With timing 0, its
// connection begins to move to node3, whose own shutdown request arrives a moment later. The control uses maintenance mode.
func TestRemoteNodeIsNotFencedWhenStacksRestart(t *testing.T) {
	const text = "cluster\nremote\nresource name=vm kind=vm prefer=node3 migrate_to=5s\nmove resource=vm to=far after=30s\n" +
		"write on=migrate_to after=1s\ncold-start orderly=yes after=7s\nwrite after=70s"
	playRemoteCases(t, func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}, "", remoteCase{"restart", text},
		remoteCase{"control", strings.Replace(text, "cold-start orderly=yes after=7s", "maintenance after=6s for=40s\ncold-start orderly=yes after=1s", 1)})
}
