// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// migrationToRemote is a scenario in which the resource vm migrates from node3 to the remote node. It consists of the
// cluster description vmBesideRemote and the step moveToRemote.
const (
	vmBesideRemote    = "cluster\nremote\nresource name=vm kind=vm prefer=node3 migrate_to=5s\n"
	moveToRemote      = "move resource=vm to=far after=30s\n"
	migrationToRemote = vmBesideRemote + moveToRemote
)

func disableDiscoveryOfFar(root *etree.Element) {
	node := document.Add(document.Section(root, "nodes"), "node", "id", "far", "uname", "far", "type", "remote")
	document.Add(document.Add(node, "instance_attributes", "id", "far-attrs"), "nvpair",
		"id", "far-discovery", "name", "resource-discovery-enabled", "value", "false")
}

// This test checks that a resource does not start a second time. The CIB says that the resource might be active on a
// remote node, but that node cannot be probed. Probes are disabled by the node attribute
// resource-discovery-enabled=false. The control cases leave that attribute unset.
func TestUnprobeableRemoteNodeCausesNoDuplicateStart(t *testing.T) {
	const (
		moveBack    = "move resource=vm to=node3 after=1s\n"
		interrupted = migrationToRemote + "maintenance on=migrate_to after=1s for=40s\n" + moveBack
		end         = "write after=60s"
	)
	for _, c := range []remoteCase{
		{"migration times out", vmBesideRemote + "fail-action resource=vm action=migrate_to how=timeout\n" + moveToRemote +
			"write on=migrate_to after=1s\nmove resource=vm to=node3 after=5s\n"},
		{"stacks restart", interrupted + "cold-start orderly=yes after=7s\n"},
		{"holder loses power", interrupted + "power-off node=host:far for=30s after=0s\n"},
		{"refresh", "cluster\nremote\nresource name=vm prefer=far\nmaintenance for=60s\n" + moveBack + "refresh after=1s\n"},
		{"remote daemon restarts", "cluster\nremote\nresource name=vm prefer=far\nmaintenance for=60s\n" + moveBack +
			"shutdown node=far for=3s after=1s\n"},
	} {
		playRemoteCases(t, nil, "", remoteCase{"control: " + c.name, c.text + end})
		playRemoteCases(t, disableDiscoveryOfFar, "", remoteCase{c.name, c.text + end})
	}
}

// This test bans a resource from a remote node. The resource must not start elsewhere while it is still running on the
// remote node. All cluster nodes lose power before they have stopped the resource. The remote node stays up and
// reachable.
func TestBannedResourceIsNotDuplicatedAfterPowerLoss(t *testing.T) {
	const (
		text   = "cluster\nremote\nresource name=vm prefer=far stop=5s\n"
		banned = text + "maintenance for=40s\nban resource=vm node=far after=1s\ncold-start after=2s\nwrite after=90s"
	)
	withoutProbes := func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}
	playRemoteCases(t, nil, "", remoteCase{"control with probes", banned})
	playRemoteCases(t, withoutProbes, "",
		remoteCase{"control with a move", strings.Replace(banned, "ban resource=vm node=far", "move resource=vm to=node3", 1)},
		remoteCase{"ban during maintenance", banned},
		remoteCase{"power fails during the stop", text + "ban resource=vm node=far\ncold-start on=stop\nwrite after=90s"})
}

// This test checks that the cluster does not start a monitor with role=Stopped on the target
// node of a half-finished migration. The monitor would find the resource running and fail.
// Because the monitor has on-fail=fence, the healthy target node would then be fenced.
func TestStoppedRoleMonitorSkipsMigrationTarget(t *testing.T) {
	withMonitor := func(root *etree.Element) {
		document.Add(root.FindElement("//primitive[@id='vm']/operations"), "op",
			"id", "vm-stopped", "name", "monitor", "interval", "11s", "role", "Stopped", "on-fail", "fence")
	}
	const unmanage = "unmanage resource=vm on=migrate_to after=1s for=40s\nwrite after=60s"
	playRemoteCases(t, withMonitor, "the fence agent starts",
		remoteCase{"control after the migration", migrationToRemote + strings.Replace(unmanage, "after=1s", "after=10s", 1)},
		remoteCase{"control with maintenance mode", migrationToRemote + strings.Replace(unmanage, "unmanage resource=vm", "maintenance", 1)},
		remoteCase{"remote target", migrationToRemote + unmanage},
		remoteCase{"control with a cluster node as target", strings.NewReplacer("prefer=node3", "prefer=node1", "to=far", "to=node3").
			Replace(migrationToRemote) + unmanage})
}

// This test checks that a live migration completes although the daemon of its remote target crashes during migrate_to.
func TestMigrationSurvivesCrashOfRemoteDaemon(t *testing.T) {
	playRemoteCases(t, nil, "far   agent: stop of vm begins",
		remoteCase{"control", migrationToRemote + "write after=60s"},
		remoteCase{"daemon crashes", migrationToRemote + "kill node=far daemon=lrmd on=migrate_to after=1s\nwrite after=60s"})
}

// This test checks that an idle remote node can rejoin after storage fencing, even though a VM
// once began to migrate there. The migration's source node lost power before the VM had moved,
// so the VM never arrived.
func TestFencedRemoteNodeRejoinsAfterAbortedMigration(t *testing.T) {
	text := strings.Replace(migrationToRemote, "remote\n", "device kind=fabric\nremote reconnect=20s\n", 1) +
		"maintenance on=migrate_to after=1s for=40s\npower-off node=node3 after=1s\n"
	playRemoteCases(t, nil, "might still be running vm",
		remoteCase{"control", text + "write after=100s"},
		remoteCase{"network outage", text + "partition node=far for=60s after=20s\nwrite after=100s"})
}
