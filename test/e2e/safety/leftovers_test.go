// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file check how one release reads the records that another release has left in the status section.

// restartParameter describes a parameter that cannot be changed without a restart.
const restartParameter = `<parameter name="path" unique="1"><content type="string"/></parameter>`

// reloadableAgent is a promotable agent with a reloadable parameter. It logs "twice" if it promotes a second instance.
const reloadableAgent = `#!/bin/sh
cd @DIR@
file=db-${QUORATE_ROOT##*/}
case $1 in monitor | meta-data) ;; *) echo "$1 ${QUORATE_ROOT##*/}" >>db.log ;; esac
case $1 in
meta-data) echo '<resource-agent name="db"><version>1.1</version><parameters>` + restartParameter + `
<parameter name="size" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="promote"/><action name="demote"/><action name="reload-agent"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$file" ;;
promote) echo 8 >"$file"; [ "$(cat db-node* | grep -c 8)" = 1 ] || echo twice >>db.log ;;
stop) rm -f "$file" ;;
monitor) exit "$(cat "$file" 2>/dev/null || echo 7)" ;;
esac
`

// This test checks that a promoted instance on a remote node stays promoted through three events. The instance is
// reloaded, the cluster nodes are upgraded, and maintenance mode is turned on and off.
//
// The risk comes from an older release, which records a reload as a plain start. That history entry survives the
// upgrade because it belongs to a remote node. A start entry does not show the role, so the only evidence of the
// promotion is the monitor's history entry. Maintenance mode deletes that entry.
func TestUpgradeDoesNotDemoteReloadedInstanceOnRemoteNode(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct {
		cluster, remote string
		refresh         bool
	}{
		"reloaded by the older release":                  {cluster: old, remote: old},
		"reloaded by the older release, on a new remote": {cluster: old, remote: present},
		"reloaded by the older release, and refreshed":   {cluster: old, remote: old, refresh: true},
		"reloaded by this build":                         {cluster: present, remote: old},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.promoteOnRemote(tc.cluster, tc.remote)
			c.run(1, "crm_resource -r db -p size -v 2")
			lab.Until(t, limit, "the instance is reloaded", c.fileContains("db.log", "reload-agent node4"))
			c.awaitIdle(1)
			for n := 1; n <= 3; n++ {
				c.stop(n)
				c.start(n)
				c.awaitOnline(1, 2, 3)
				c.awaitIdle(n)
			}
			if tc.refresh {
				c.run(1, "crm_resource --refresh -r dbs -N node4")
				c.awaitIdle(1)
			}
			c.check(c.fileContains("db-node4", "8")())
			c.write("db.log", 0o644, "")
			for _, value := range []string{"true", "false"} {
				c.run(1, "crm_attribute -n maintenance-mode -v "+value)
				c.pause(3 * time.Second)
				c.awaitIdle(1)
			}
			if actions := c.read("db.log"); actions != "" {
				t.Errorf("the end of maintenance mode caused these actions, want none:\n%s", actions)
			}
		})
	}
}

// promoteOnRemote starts three cluster nodes and a remote node, node4, using the programs in the given directories.
// When it returns, the resource "db" is promoted on node4, and all nodes have the same promotion score.
func (c *cluster) promoteOnRemote(clusterBin, remoteBin string) {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.write("ocf/test/db", 0o755, strings.ReplaceAll(reloadableAgent, "@DIR@", c.dir))
	c.startFrom(clusterBin, 1, 2, 3)
	c.spawn(4, filepath.Join(remoteBin, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+`primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=30s
primitive db ocf:test:db params size=1 op monitor interval=2s role=Promoted op monitor interval=3s role=Unpromoted
clone dbs db meta promotable=true`)
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	c.awaitIdle(1)
	for n := 4; n >= 1; n-- {
		c.run(1, "crm_attribute -n master-db -v 5 -l forever -N "+name(n))
		lab.Until(c.t, limit, "the instance is promoted", c.fileContains("db-node4", "8"))
		c.awaitIdle(1)
	}
}

// This test checks that a change of DC does not restart any resource if the configuration has a disabled unfencing
// device. When a DC unfences a node, the DC records a digest for each unfencing device. The next DC must accept
// the digest that was recorded for the disabled device. Otherwise that DC would unfence the nodes again, and all
// their resources would restart.
func TestDisabledUnfencingDeviceCausesNoRestarts(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	for title, tc := range map[string]struct{ dc, others string }{
		"from this build to the older release": {present, old},
		"within the older release":             {old, old},
		"within this build":                    {present, present},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.startFrom(tc.dc, 1)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			c.pause(2 * time.Second)
			c.startFrom(tc.others, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			const device = ` stonith:fence_recorded params pcmk_host_list="node1 node2 node3" meta provides=unfencing`
			c.loadConfig(1, "primitive disks"+device+"\nprimitive spare"+device+" target-role=Stopped\n"+service+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.stop(1)
			c.awaitOnline(2, 3)
			c.pause(5 * time.Second)
			c.awaitIdle(2)
			if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
				t.Errorf("the healthy service on node3 was stopped:\n%s", actions)
			}
		})
	}
}
