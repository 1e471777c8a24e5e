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

// A remoteCase is a named scenario for [playRemoteCases].
type remoteCase struct{ name, text string }

// playRemoteCases runs each scenario with three seeds for its random delays. A run fails if it
// violates a guarantee. It also fails if the string in the argument "unwanted" appears in the
// trace after the last cold start.
func playRemoteCases(t *testing.T, edit func(*etree.Element), unwanted string, cases ...remoteCase) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 3 {
				trace, failure := variant{text: c.text, edit: edit}.play(t, timing)
				later := trace[max(strings.LastIndex(trace, "STEP cold-start"), 0):]
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				} else if unwanted != "" && strings.Contains(later, unwanted) {
					t.Errorf("timing %d: the trace contains %q", timing, unwanted)
				}
			}
		})
	}
}

// returnToRemote is a scenario in which the resource vm migrates from the remote node to node3
// and back. Maintenance mode begins during the second migration, so vm arrives on the remote
// node but migrate_from never runs.
const returnToRemote = `resource name=vm kind=vm prefer=far migrate_to=5s
ban resource=vm node=far for=50s
write after=40s
maintenance on=migrate_to after=1s for=60s
`

// An interrupted migration leaves a VM on a remote node. This test checks that the cluster then probes the VM on that
// node. The connection to the remote node is lost and restored before the probe, and the probe must still run. The
// probes of four other resources delay the VM's probe by eight seconds.
func TestMigratedVMIsStillProbedAfterRemoteNodeReconnects(t *testing.T) {
	const text = "cluster node-action-limit=2\nremote\nresource name=aa copies=4 monitor=4s prefer=node1\n" + returnToRemote +
		"move resource=vm to=node3 after=0s\ncold-start orderly=yes after=10s\n"
	playRemoteCases(t, nil, "",
		remoteCase{"control", text},
		remoteCase{"control with a crash after the probe", text + "kill node=host:far daemon=crmd after=20s"},
		remoteCase{"controller crashes", text + "kill node=host:far daemon=crmd after=5s"},
		remoteCase{"holder loses power", text + "power-off node=host:far after=5s"},
		remoteCase{"remote daemon crashes", text + "kill node=far daemon=lrmd after=5s"})
}

// This test checks that a monitor with role=Stopped is canceled when its resource starts on a
// remote node after a cold start of the cluster. Stickiness keeps the resource on node1 until
// the cold start. In the control case, a command moves the resource to the remote node
// instead.
func TestStoppedRoleMonitorIsCanceledOnRemoteNode(t *testing.T) {
	const text = "cluster\nremote\nresource name=web prefer=far %s\nmove resource=web to=node1 for=20s\n%s after=25s\nwrite after=30s"
	withMonitor := func(onFail string) func(*etree.Element) {
		return func(root *etree.Element) {
			document.Add(root.FindElement("//primitive[@id='web']/operations"), "op",
				"id", "web-stopped", "name", "monitor", "interval", "11s", "role", "Stopped", "on-fail", onFail)
			document.Add(document.ByID(root, "meta_attributes", "web-meta"), "nvpair",
				"id", "web-stickiness", "name", "resource-stickiness", "value", "1000")
		}
	}
	playRemoteCases(t, withMonitor("fence"), "the fence agent starts: reboot far",
		remoteCase{"control", fmt.Sprintf(text, "", "move resource=web to=far")},
		remoteCase{"fencing", fmt.Sprintf(text, "", "cold-start")})
	playRemoteCases(t, withMonitor("restart"), "agent: stop of web begins",
		remoteCase{"migration threshold", fmt.Sprintf(text, "migration-threshold=1", "cold-start")})
}

// This test checks that the cluster does not mistake an old, finished migration for an
// unfinished one. A VM migrates away from a remote node and later returns, and a probe then
// finds the VM on the remote node. That probe result must not make the first migration look
// unfinished.
func TestFinishedMigrationStaysFinishedAfterProbe(t *testing.T) {
	const (
		text  = "cluster\nremote\n" + returnToRemote + "cold-start orderly=yes after=10s\n"
		move  = "move resource=vm to=node3 after=5s\n"
		crash = "crash-service resource=vm after=100s"
	)
	playRemoteCases(t, nil, "certificate refused",
		remoteCase{"control", text + move + crash},
		remoteCase{"control with a refresh", text + move + "refresh node=far after=5s\ncold-start orderly=yes after=5s\n" + crash},
		remoteCase{"second restart", text + move + "cold-start orderly=yes after=10s\n" + crash},
		remoteCase{"later power failure", text + "cold-start after=100s\nwrite after=60s"})
	playRemoteCases(t, nil, "agent: stop of vm begins", remoteCase{"rolling restart", text +
		"shutdown node=node1 for=5s after=100s\nshutdown node=node2 for=5s healed=1\nshutdown node=node3 for=5s healed=1"})
}

// This test checks that the cluster probes a VM on a remote node if the CIB says that the VM might be active there. The
// probe must run even with enable-startup-probes=false. The VM arrives through an interrupted migration, and another
// cluster node then takes over the remote connection. In the scenario steps, "node=it" refers to the source node of the
// migration.
func TestMigrationTargetIsProbedDespiteDisabledProbes(t *testing.T) {
	const (
		text    = "cluster nodes=5\nremote\n" + returnToRemote + "move resource=vm to=node2 after=0s\n"
		holder  = "power-off node=host:far after=10s\n"
		source  = "power-off node=it after=10s\n"
		refresh = "refresh node=it after=10s\n"
	)
	managed := strings.Replace(text, "maintenance on=migrate_to after=1s for=60s", "write on=migrate_to after=1s", 1) +
		"power-off node=host:far after=3500ms"
	withoutProbes := func(root *etree.Element) {
		document.Add(document.ByID(root, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
			"id", "no-probes", "name", "enable-startup-probes", "value", "false")
	}
	playRemoteCases(t, nil, "", remoteCase{"control with probes", text + holder},
		remoteCase{"control with probes and without maintenance", managed})
	playRemoteCases(t, withoutProbes, "",
		remoteCase{"holder is lost", text + holder},
		remoteCase{"holder is lost without maintenance", managed},
		remoteCase{"control that loses the source", text + source},
		remoteCase{"control that refreshes the source", text + refresh},
		remoteCase{"holder is lost and source is refreshed", text + holder + refresh},
		remoteCase{"holder and source are lost", text + holder + source})
}
