// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

//go:embed testdata/reservations.sh
var reservations string

// keyRequiringAgent is a resource agent that starts only if its node has registered a reservation
// key on the shared disk.
const keyRequiringAgent = `[ "$1" != start ] || grep -qr "$(uname -n)" /run/lab/disks/one || exit 1
exec quorate ocf Dummy "$1"`

func TestDebianSCSIFenceAgentsRevokeDiskAccess(t *testing.T) {
	t.Parallel()
	needServers(t)
	for agent, params := range map[string]string{
		"fence_scsi":  `pcmk_host_list="node1 node2 node3" sg_persist_path=/usr/local/bin/persist sg_turs_path=/bin/true`,
		"fence_mpath": `pcmk_host_map="node1:a1;node2:a2;node3:a3" mpathpersist_path=/usr/local/bin/persist`,
	} {
		t.Run(agent, func(t *testing.T) {
			c := startedCluster(t, 3)
			one, two, three := c.Node(1), c.Node(2), c.Node(3)
			c.attachDisks("/dev/one", "/dev/two")
			c.run(one, "rm", "-rf", "/run/lab/disks")
			c.installProgram("/usr/local/bin/persist", reservations)
			c.installProgram("/usr/lib/ocf/resource.d/quorate/writer", keyRequiringAgent)
			keys := func(disk, nodes string) {
				t.Helper()
				c.awaitOutput(one, "echo keys: $(sort /run/lab/disks/"+disk+"/*).", "keys: "+nodes+".")
			}
			runsOn := func(pattern string) { t.Helper(); c.awaitLine(one, "crm resource locate w", pattern) }
			c.commitLines("primitive disk stonith:" + agent + " devices=/dev/one " + params + ` meta provides=unfencing
primitive w ocf:quorate:writer
location home w 100: node3
property fencing-check-interval=5s`)
			keys("one", "node1 node2 node3")
			runsOn("node3")
			c.run(two, "stonith_admin", "--query", "disk")
			c.awaitFenceable(one, "node3")

			c.run(one, "crm", "resource", "param", "disk", "set", "devices", "/dev/one,/dev/two")
			keys("two", "node1 node2 node3")
			c.awaitIdle()

			c.run(one, "stonith_admin", "--reboot", "node3")
			runsOn("node[12]")
			keys("one", "node1 node2")
			c.run(three, "crm", "cluster", "restart")
			runsOn("node3")
			keys("two", "node1 node2 node3")

			// Remove node3's disk reservation keys and restart node3's controller. The new controller must detect
			// that the keys are gone, so that the cluster unfences node3 again. The controller can detect this
			// only by running the fence agent's status action.
			c.awaitIdle()
			c.run(three, "sh", "-c", "rm $(grep -rl node3 /run/lab/disks/one /run/lab/disks/two)")
			c.run(three, "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "quorate-crmd")
			keys("one", "node1 node2 node3")
			c.awaitIdle()
			runsOn("node3")

			if err := three.Cut(); err != nil {
				t.Fatal(err)
			}
			keys("one", "node1 node2")
			runsOn("node[12]")
			if s, err := one.Status(t.Context()); err != nil || len(s.Failures) > 0 {
				t.Errorf("%v: %+v", err, s)
			}
		})
	}
}

func (c *cluster) attachDisks(paths ...string) {
	c.t.Helper()
	for _, path := range paths {
		disk, err := c.NewDisk(c.t.Context())
		if err != nil {
			c.t.Fatal(err)
		}
		c.t.Cleanup(func() { disk.Close() })
		for _, n := range c.members() {
			if err := disk.Attach(c.t.Context(), n, path); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

// awaitFenceable waits until stonith_admin, crm_mon and the metrics all report that a node can be fenced.
func (c *cluster) awaitFenceable(on *lab.Node, target string) {
	c.t.Helper()
	for _, tool := range []string{"stonith_admin --readiness | cat", "crm_mon -1R"} {
		c.awaitLine(on, tool, "last proven able to fence "+target+`: \d+ s ago`)
	}
	c.awaitLine(on, fenceMetrics, `proven_timestamp_seconds.node="`+target+`". [1-9]`)
}

const fenceMetrics = "curl -sS http://127.0.0.1:9664/metrics | grep ^quorate_fencing"

// labPlugin is a cluster-glue external plugin for the lab's power switch.
const labPlugin = `case $1 in
gethosts) echo "$hostlist" | tr ' ' '\n' ;;
getconfignames) echo hostlist ;;
getinfo-xml) echo '<parameters><parameter name="hostlist"><content type="string"/></parameter></parameters>' ;;
getinfo-*) echo lab ;;
status) [ ! -e /run/broken ] ;;
reset | off) printf 'action=off\nplug=%s\n' "$2" | fence_lab ;;
*) exit 1 ;;
esac`

// This test checks that the cluster can fence a node through a cluster-glue plugin. There are two fence devices.
// The first uses a compiled plugin, and its host list has none of the cluster's nodes. The cluster must therefore
// fence with the second device, which uses an external (script) plugin.
func TestFencingWorksWithClusterGluePlugin(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one := c.Node(1)
	c.installProgram("/usr/lib/stonith/plugins/external/lab", labPlugin)
	c.commitLines(`primitive first stonith:null hostlist=node9
primitive glue stonith:external/lab hostlist="node1 node2 node3"
primitive w ocf:quorate:Dummy
location home w 100: node3
property fencing-check-interval=1s`)
	c.awaitOutput(one, "stonith_admin --list node3", "glue", "1 fence device found")
	c.awaitFenceable(one, "node3")

	c.onAll("touch /run/broken")
	if r := c.try(one, "stonith_admin", "--query", "glue"); r.Code != 1 {
		t.Error(r)
	}
	c.awaitLine(one, "crm_mon -1", "node3 cannot be fenced: device glue")
	c.awaitLine(one, fenceMetrics, `impossible.node="node3". 1`)
	c.onAll("rm /run/broken")

	if r := c.try(one, "stonith_admin", "--fence", "node8"); r.Code != 105 {
		t.Error(r)
	}
	c.Node(3).Kill()
	c.awaitLine(one, "crm resource locate w", "node[12]")
	if r := c.Fence().Records(); len(r) != 1 {
		t.Errorf("got fencing operations %+v, want one for node3", r)
	}
}
