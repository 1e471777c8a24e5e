// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// persistProgram simulates sg_persist. As on a real disk, each node has one reservation key, and several nodes can
// have the same key.
const persistProgram = `#!/bin/sh
mkdir -p @DIR@/disks/shared && cd @DIR@/disks/shared || exit 1
while [ $# -gt 0 ]; do
	case $1 in
	-K) own=$2 ;;
	-S) key=$2 ;;
	-[kIRAr]) verb=$1 ;;
	esac
	shift
done
[ -z "$own" ] || [ "$(cat @NODE@)" = "$own" ] || exit 1
case $verb in
-k) cat node* 2>/dev/null | sed 's/^/  0x/' ;;
-r) [ ! -e holder ] || echo "  Key=0x$(cat holder)" ;;
-I) echo "$key" >@NODE@ ;;
-R) ln -s @NODE@ holder ;;
-A) rm $(grep -lx "$key" node*) && { [ -e holder ] || ln -sf @NODE@ holder; } ;;
esac
`

// installSCSIAgent installs a copy of Debian's fence_scsi that uses a simulated disk and the node's own directories.
func (c *cluster) installSCSIAgent(node int) {
	c.t.Helper()
	root := c.path(name(node))
	c.write("shared", 0o644, "")
	c.write(name(node)+"/persist", 0o755,
		strings.NewReplacer("@DIR@", c.dir, "@NODE@", name(node)).Replace(persistProgram))
	c.write(name(node)+"/cmapctl", 0o755, fmt.Sprintf("#!/bin/sh\nQUORATE_ROOT=%s exec %s/quorate corosync-cmapctl \"$@\"\n", root, c.bin))
	c.write(name(node)+"/usr/sbin/fence_scsi", 0o755, strings.NewReplacer(
		"/var/run/cluster", root+"/run/cluster/scsi", "S_ISBLK", "S_ISREG", "/usr/bin/sg_turs", "/bin/true",
		"/usr/bin/sg_persist", root+"/persist", "/usr/sbin/corosync-cmapctl", root+"/cmapctl",
	).Replace(c.debianFenceAgent("fence_scsi")))
}

// keyOwners returns the nodes that may write to the simulated disk.
func (c *cluster) keyOwners() (owners string) {
	keys, _ := filepath.Glob(c.path("disks/shared/node*")) // The pattern is valid.
	for _, key := range keys {
		owners += filepath.Base(key) + "=" + strings.TrimSpace(c.read("disks/shared/"+filepath.Base(key))) + " "
	}
	return owners
}

// This test checks that fence_scsi revokes the right reservation key after a node has been removed from the nodelist.
// By default, the agent derives a node's key from the node's position in the list. That position changes if an earlier
// node is removed. The manual therefore prescribes key_value=hash.
func TestReservationIsRevokedAfterNodeRemoval(t *testing.T) {
	for title, params := range map[string]string{"removed": "key_value=hash", "replaced": "key_value=hash", "converted": ""} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 4)
			for n := 1; n <= 4; n++ {
				c.installSCSIAgent(n)
			}
			c.start(1, 2, 3, 4)
			c.awaitOnline(1, 2, 3, 4)
			device := "primitive disk stonith:fence_scsi params devices=" + c.path("shared") + " " + params +
				` pcmk_host_list="node1 node2 node3 node4" meta provides=unfencing` + "\n"
			c.loadConfig(1, device+service+"\nlocation home svc 100: node4\nlocation spare svc 50: node1\n"+
				"location device disk 100: node1\nproperty fencing-check-interval=10s")
			c.awaitText("actions.log", "start node4")
			c.awaitIdle(1)
			if params == "" {
				c.run(1, "crm resource param disk set key_value hash")
				c.awaitIdle(1)
			}
			t.Log("at first:", c.keyOwners())

			const entry = "node {\nname: node2\nnodeid: 2\nring0_addr: 127.0.0.12\n}\n"
			c.stop(2)
			for _, n := range []int{1, 3, 4} {
				conf := name(n) + "/etc/corosync/corosync.conf"
				c.write(conf, 0o644, strings.Replace(c.read(conf), entry, "", 1))
			}
			c.run(1, "corosync-cfgtool -R")
			c.run(1, "crm_node --force -R node2")
			if title != "removed" {
				conf := strings.Replace(c.read("node1/etc/corosync/corosync.conf"), "}\nlogging", entry+"}\nlogging", 1)
				for n := 1; n <= 4; n++ {
					c.write(name(n)+"/etc/corosync/corosync.conf", 0o644, conf)
				}
				c.run(1, "corosync-cfgtool -R")
				c.start(2)
				c.awaitOnline(1, 2, 3, 4)
			}
			c.pause(15 * time.Second)
			c.awaitIdle(1)
			t.Log(c.try(1, "crm_verify -LV"))
			t.Log(c.try(1, "stonith_admin --readiness"))
			t.Log("after the removal:", c.keyOwners(), c.activeNodes())

			c.write("actions.log", 0o644, "")
			c.signalProcesses(4, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			if owners := c.keyOwners(); strings.Contains(owners, "node4") || !strings.Contains(owners, "node3") {
				t.Errorf("node4 counts as fenced and the service is active on %v, but the disk has the keys %s", c.activeNodes(), owners)
			}
		})
	}
}

// This test checks that running an empty fence agent does not count as a successful fencing. A crash during the
// installation of an agent can leave such a file.
func TestEmptyFenceAgentFileCountsAsFailure(t *testing.T) {
	c := outletCluster(t, powerStrip("a", "a", 3))
	for n := 1; n <= 2; n++ {
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, "")
	}
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.pause(15 * time.Second)
	t.Log(c.try(1, "stonith_admin --history node3 -V"))
	if c.hasFile("active-node1") {
		t.Errorf("the service is active on %v, but nothing was switched", c.activeNodes())
	}
}

// libraryAgent is a fence agent for a simulated power strip. It is built on the library that Debian's fence agents
// share.
const libraryAgent = `#!/usr/bin/python3
import os, sys
sys.path.append("/usr/share/fence")
from fencing import *
os.chdir("@DIR@")
def get(conn, o):
    return "off" if os.path.exists("off-" + o["--plug"]) else "on"
def switch(action, plug):
    open("off-" + plug, "w").close() if action == "off" else os.remove("off-" + plug)
    with open("outlets.log", "a") as log:
        print("a", action, plug, file=log)
def cycle(conn, o):
    switch("off", o["--plug"])
    switch("on", o["--plug"])
    return True
names = ["port", "method", "no_login", "no_password"]
o = check_input(names, process_input(names))
show_docs(o, {"shortdesc": "", "longdesc": "", "vendorurl": ""})
sys.exit(fence_action(None, o, lambda conn, o: switch(o["--action"], o["--plug"]), get, None, cycle))
`

// This test checks that two outlets in one pcmk_host_map entry are off at the same time during a fencing. If a
// device parameter makes that impossible, crm_verify must warn about the parameter.
func TestBothOutletsInHostMapAreOffSimultaneously(t *testing.T) {
	for _, param := range []string{"plug=dynamic", "port=dynamic", "method=cycle"} {
		t.Run(param, func(t *testing.T) {
			c := outletCluster(t, noFencing)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_library", 0o755, strings.ReplaceAll(c.withFenceLibraries(libraryAgent), "@DIR@", c.dir))
			}
			c.loadConfig(1, `primitive a stonith:fence_library params pcmk_host_map="node3:3,4" `+param+"\nproperty stonith-enabled=true")
			c.awaitIdle(1)
			if out, _ := c.try(1, "crm_verify -LV"); strings.Contains(out, param) {
				return
			}
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "a4")
		})
	}
}
