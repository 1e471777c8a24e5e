// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// gatedAgent logs the beginning and the end of its actions. An action waits while the file hold-ACTION-RESOURCE exists.
// Like a hypervisor, the agent cannot migrate a service that is not on its node.
const gatedAgent = `#!/bin/sh
cd @DIR@
id=$OCF_RESOURCE_INSTANCE node=${QUORATE_ROOT##*/}
file=state-$id-$node
case $1 in
meta-data) echo '<resource-agent name="gated"><version>1.1</version><parameters/><actions><action name="promote"/><action name="demote"/></actions></resource-agent>'; exit ;;
monitor | migrate_from) grep -qs promoted "$file" && exit 8; [ -e "$file" ] || exit 7; exit 0 ;;
esac
echo "begin $1 $id $node" >>gated.log
while [ -e "hold-$1-$id" ]; do sleep 0.2; done
case $1 in
start | demote) echo running >"$file" ;;
promote) echo promoted >"$file" ;;
stop) rm -f "$file" ;;
migrate_to) mv "$file" "state-$id-$OCF_RESKEY_CRM_meta_migrate_target" || exit 1 ;;
esac
echo "end $1 $id $node" >>gated.log
`

const gatedResource = " ocf:test:gated op monitor interval=5s op demote timeout=300s op migrate_to timeout=300s"

// handoverLayouts has one letter for each of node1 to node3: "o" for the latest release, or "n" for this build. The
// layouts with a single release are the controls.
var handoverLayouts = []string{"noo", "nno", "nnn", "ooo"}

// startForHandover starts a cluster in which node1 is the DC, and node3 is the next candidate for that role.
func startForHandover(t *testing.T, layout, config string) *cluster {
	old := releasePrograms(t)
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/gated", 0o755, strings.ReplaceAll(gatedAgent, "@DIR@", c.dir))
	bins := map[byte]string{'o': old, 'n': c.bin}
	c.startFrom(bins[layout[0]], 1)
	c.awaitFirstDC()
	c.startFrom(bins[layout[2]], 3)
	lab.Until(t, limit, "node3 knows the DC", c.fileContains("node3.log", "dc=node1"))
	c.startFrom(bins[layout[1]], 2)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	c.write("gated.log", 0o644, "")
	return c
}

// shutDownDCWhile begins to shut down node1, and requires the check to hold for longer than an idle DC keeps its role.
func (c *cluster) shutDownDCWhile(what string, check func() error) {
	c.t.Helper()
	c.check(c.running[supervisor{1, allDaemons}].Process.Signal(syscall.SIGTERM))
	lab.For(c.t, 45*time.Second, what, check)
}

// TestDependentWaitsForSlowDemotionWhenDCShutsDownInMixedCluster shuts down the DC during a slow demotion. The promotion
// score that caused the demotion has been lowered again. The dependent resource must stay stopped, but a DC of the older
// release considers an instance with a pending demotion promoted, and starts the dependent.
func TestDependentWaitsForSlowDemotionWhenDCShutsDownInMixedCluster(t *testing.T) {
	for _, layout := range handoverLayouts {
		t.Run(layout, func(t *testing.T) {
			c := startForHandover(t, layout, "primitive db"+gatedResource+" op monitor interval=4s role=Promoted\nprimitive app"+gatedResource+`
clone dbs db meta promotable=true clone-max=2
location db-never dbs -inf: node1
location app-home app 100: node3
order db-first Mandatory: dbs:promote app:start`)
			c.run(1, "crm_attribute -N node2 -n master-db -v 100 -l forever")
			lab.Until(t, limit, "app runs", c.fileContains("state-app-node3", "running"))
			c.awaitIdle(1)
			c.write("gated.log", 0o644, "")
			c.write("hold-demote-db", 0o644, "")
			c.run(1, "crm_attribute -N node3 -n master-db -v 1000 -l forever")
			lab.Until(t, limit, "db is being demoted", c.fileContains("gated.log", "begin demote db node2"))
			c.run(1, "crm_attribute -N node3 -n master-db -v 10 -l forever")
			c.shutDownDCWhile("app stays stopped during the demotion", func() error {
				if log := c.read("gated.log"); strings.Contains(log, "begin start app") {
					return errors.New(log)
				}
				return nil
			})
		})
	}
}

// startSlowMigration returns a cluster in which the resource vm is migrating from node2 to node3.
func startSlowMigration(t *testing.T, layout string) *cluster {
	c := startForHandover(t, layout, "primitive vm"+gatedResource+` meta allow-migrate=true
location vm-home vm 100: node2
location vm-never vm -inf: node1`)
	c.write("hold-migrate_to-vm", 0o644, "")
	c.run(1, "crm_resource --ban -r vm -N node2")
	lab.Until(t, limit, "vm is migrating", c.fileContains("gated.log", "begin migrate_to vm"))
	return c
}

// finishMigrationDuringShutdown shuts down the DC, lets the migration end late, and waits until the cluster is idle.
func (c *cluster) finishMigrationDuringShutdown() {
	c.t.Helper()
	c.shutDownDCWhile("vm runs", c.fileContains("state-vm-node2", "running"))
	c.check(os.Remove(c.path("hold-migrate_to-vm")))
	lab.Until(c.t, limit, "the migration ends", c.fileContains("gated.log", "end stop vm node2"))
	c.awaitOutput(3, "crm_mon -1", "OFFLINE: [ node1 ]")
	c.awaitIdle(3)
}

// TestMigrationSurvivesShutdownOfDCInMixedCluster shuts down an idle DC during a slow live migration. A DC of the older
// release would repeat the migration, which then fails and gets the healthy service restarted.
func TestMigrationSurvivesShutdownOfDCInMixedCluster(t *testing.T) {
	for _, layout := range handoverLayouts {
		t.Run(layout, func(t *testing.T) {
			c := startSlowMigration(t, layout)
			c.finishMigrationDuringShutdown()
			if log := c.read("gated.log"); strings.Contains(log, "stop vm node3") {
				t.Errorf("the healthy service was stopped after its migration:\n%s", log)
			}
		})
	}
}
