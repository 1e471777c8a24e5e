// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// targetRecorder is a fence agent that records the name of each target and reports success.
const targetRecorder = `#!/bin/sh
input=$(cat)
case $input in
*action=off* | *action=reboot*) echo "$input" | sed -n 's/^nodename=//p' >>@DIR@/fencing.log ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// backupNodes describes configuration backups whose <node> elements differ from those of the running cluster. Each
// value lists pairs of old and new strings. Applying those replacements to the current configuration produces the
// backup.
var backupNodes = map[string][]string{
	"same nodes": nil,
	// The node was added since the backup.
	"missing node": {`<node id="3" uname="node3"/>`, ""},
	// The machine was replaced since the backup, and got a new ID.
	"former ID": {`id="3" uname="node3"`, `id="7" uname="node3"`},
	// The machine was replaced since the backup, and got a new name.
	"former name": {`id="3" uname="node3"`, `id="3" uname="node4"`},
	// The cluster was rebuilt since the backup, and its nodes joined in another order.
	"swapped IDs": {`id="2" uname="node2"`, `id="3" uname="node2"`, `id="3" uname="node3"`, `id="2" uname="node3"`},
}

// clusterWithService returns three nodes with fencing, of which node3 runs the service.
func clusterWithService(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
	}
	// Start node3 last to keep it from becoming the DC. The loss of a DC causes an election, after which all nodes
	// repeat their join.
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// restoreBackup saves the configuration to a file, edits the file, and restores the configuration from it. The edits
// are pairs of old and new strings.
func (c *cluster) restoreBackup(pairs []string) {
	c.t.Helper()
	c.write("backup.xml", 0o600, strings.NewReplacer(pairs...).Replace(c.run(1, "cibadmin --query --scope configuration")))
	c.run(1, "cibadmin --replace --scope configuration --xml-file "+c.path("backup.xml"))
	c.t.Cleanup(func() { c.t.Logf("fenced: %q, service on %v", c.read("fencing.log"), c.activeNodes()) })
}

func (c *cluster) isolateNode3() {
	c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
	c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
}

func TestRestoreOfOutdatedNodeEntriesIsHarmless(t *testing.T) {
	t.Parallel()
	for title, pairs := range backupNodes {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.restoreBackup(pairs)
			c.checkAtMostOneInstance(15 * time.Second)
			if c.fencings() > 0 || strings.Contains(c.read("actions.log"), "stop") {
				t.Errorf("a node was fenced or the service was stopped:\n%s", c.read("actions.log"))
			}
		})
	}
}

func TestLostNodeIsFencedAfterRestoreOfNodeEntries(t *testing.T) {
	t.Parallel()
	for title, pairs := range backupNodes {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nproperty no-quorum-policy=freeze")
			c.restoreBackup(pairs)
			c.pause(3 * time.Second)
			c.isolateNode3()
			lab.Until(t, limit, "a node is fenced", c.fileContains("fencing.log", "node"))
			c.pause(8 * time.Second)
			if got := c.read("fencing.log"); got != "node3\n" {
				t.Errorf("fenced %q, want only node3", got)
			}
		})
	}
}
