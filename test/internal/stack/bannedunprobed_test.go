// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This test bans a resource from a remote node. The resource must not start elsewhere while it is still running on the
// remote node. The remote node is reachable throughout. Probes of the resource on that node are disabled by a separate
// constraint with resource-discovery=never and a score of 0, not by the ban itself.
func TestBannedResourceIsNotDuplicatedWithoutProbes(t *testing.T) {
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

// This test checks that a healthy remote node is not fenced when all cluster nodes shut down
// at about the same time. With timing seed 0, the remote connection begins to move to node3
// just before node3's own shutdown request arrives. The control case shuts the nodes down in
// maintenance mode.
func TestRemoteNodeIsNotFencedWhenStacksRestart(t *testing.T) {
	const text = "cluster\nremote\nresource name=vm kind=vm prefer=node3 migrate_to=5s\nmove resource=vm to=far after=30s\n" +
		"write on=migrate_to after=1s\ncold-start orderly=yes after=7s\nwrite after=70s"
	playRemoteCases(t, func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}, "", remoteCase{"restart", text},
		remoteCase{"control", strings.Replace(text, "cold-start orderly=yes after=7s", "maintenance after=6s for=40s\ncold-start orderly=yes after=1s", 1)})
}
