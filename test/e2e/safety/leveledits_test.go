// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

const sharedStrips = `primitive a stonith:fence_outlets params unit=a pcmk_host_map="node1:1;node2:2;node3:3"
primitive b stonith:fence_outlets params unit=b pcmk_host_map="node1:1;node2:2;node3:3"
`

// checkFencingCutsBothSupplies freezes node3, and checks that it loses both supplies before its service is recovered.
func (c *cluster) checkFencingCutsBothSupplies() {
	c.t.Helper()
	c.t.Log(c.try(1, "cibadmin --query --scope fencing-topology"))
	c.t.Log(c.try(1, "crm_verify -LV"))
	c.awaitIdle(1)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.checkRecoveryFollowsPowerLoss("a3", "b3")
}

// This test checks that concurrent edits of the fencing levels do not lose a device. A "crm configure" session
// adds a level for node1. Before the session commits, another administrator adds the second power strip to the
// level of node3. Whether the commit succeeds or is refused, node3 must be fenced with both strips.
func TestConcurrentFencingLevelEditsKeepAllDevices(t *testing.T) {
	for title, levels := range map[string]string{
		"control": "node2: a node3: a node1: a",
		"fault":   "node1: a node2: a node3: a",
	} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, sharedStrips+"fencing_topology node2: a node3: a")
			c.write("levels.crm", 0o644, "fencing_topology "+levels+"\n")
			var out strings.Builder
			session := c.command(t.Context(), 1, "quorate", "crm", "configure")
			session.Stdout, session.Stderr = &out, &out
			in, err := session.StdinPipe()
			c.check(err)
			c.check(session.Start())
			_, err = io.WriteString(in, "load update "+c.path("levels.crm")+"\nsave "+c.path("edited")+"\n")
			c.check(err)
			c.awaitCreation("edited")
			c.run(2, "stonith_admin --register-level node3 --index 1 --device b")
			_, err = io.WriteString(in, "commit\n")
			c.check(err)
			c.check(in.Close())
			t.Log(session.Wait(), out.String())
			c.checkFencingCutsBothSupplies()
		})
	}
}

// This test loads a fencing level without a target into a CIB file that has no nodes yet. The level must not be dropped
// silently. The command must either keep the level or fail.
func TestFencingLevelIsKeptInCIBWithoutNodes(t *testing.T) {
	for title, levels := range map[string]string{"control": "node3: a,b", "fault": "a,b"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, sharedStrips)
			c.write("new.xml", 0o644, c.run(1, "cibadmin --empty"))
			c.write("new.crm", 0o644, sharedStrips+"fencing_topology "+levels+"\n")
			out, err := c.command(t.Context(), 1, "env", "CIB_file="+c.path("new.xml"),
				"quorate", "crm", "configure", "load", "update", c.path("new.crm")).CombinedOutput()
			t.Log(string(out), err)
			if err != nil && title == "fault" {
				return
			}
			t.Log(c.run(1, "crm configure load xml update "+c.path("new.xml")))
			c.checkFencingCutsBothSupplies()
		})
	}
}

// This test dumps the configuration with "crm configure show" and loads the dump. A fencing level must survive that
// round trip. The level consists of two fencing-level elements that have the same target and index. Afterward, the two
// elements must still form one level.
func TestDumpAndLoadKeepFencingLevelsWithSameIndex(t *testing.T) {
	c := outletCluster(t, sharedStrips+"fencing_topology node3: a")
	c.addFirstLevel("supply-b", "node3", "b")
	c.loadConfig(1, c.run(1, "crm configure show"))
	c.checkFencingCutsBothSupplies()
}

// This test checks that a fence device is used only for the nodes in its host list, regardless of pcmk_host_check.
// Each device is the management controller of one machine, and lists only that machine.
func TestHostListAppliesRegardlessOfHostCheck(t *testing.T) {
	for _, check := range []string{"static-list", "status"} {
		t.Run(check, func(t *testing.T) {
			c := ipmiCluster(t, "pcmk_host_check="+check)
			t.Log(c.try(1, "crm_verify -LV"))
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			c.pause(time.Second)
			if log := c.read("ipmi.log"); !strings.HasPrefix(log, "off 192.0.2.3") {
				t.Errorf("the service is active on %v after %q", c.activeNodes(), log)
			}
		})
	}
}

func TestNodeWithHigherPriorityWinsFencingRace(t *testing.T) {
	for title, command := range map[string]string{
		"plain":           "crm_mon -1",
		"earlier failure": "crm_resource --fail -r svc -N node2",
		"refresh":         "crm_resource --refresh",
		"peer in standby": "crm node standby node1",
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2)
			for n := 1; n <= 2; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
			}
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, sharedStrips+service+" meta priority=10\nlocation home svc 100: node2\n"+
				"fencing_topology a,b\nproperty priority-fencing-delay=10s")
			c.awaitService(2)
			c.awaitIdle(1)
			c.run(1, command)
			c.pause(3 * time.Second)
			c.awaitIdle(1)
			c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
			c.dropPackets("ip saddr 127.0.0.12 ip daddr 127.0.0.11")
			c.awaitText("outlets.log", "b off")
			c.pause(4 * time.Second)
			if log := c.read("outlets.log"); strings.Contains(log, "off 2") {
				t.Errorf("the node that should survive was switched:\n%s", log)
			}
		})
	}
}

// addFirstLevel adds a fencing-level element with index 1, even if the target already has an element with that
// index.
func (c *cluster) addFirstLevel(id, target, device string) {
	c.write("level.xml", 0o644, `<fencing-level id="`+id+`" target="`+target+`" index="1" devices="`+device+`"/>`)
	c.run(1, "cibadmin --create --scope fencing-topology --xml-file "+c.path("level.xml"))
}

// This test checks that a fencing is repeated if an administrator corrects the outlet of the target's only fence
// device while the agent is running.
func TestFencingIsRepeatedAfterOutletIsCorrected(t *testing.T) {
	for title, more := range map[string]string{"control": powerStrip("b", "b", 3) + "fencing_topology node3: a,b", "fault": ""} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 4)+more+"\nproperty stonith-action=off")
			c.write("stall-a", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitCreation("stalled-a")
			c.loadConfig(1, powerStrip("a", "a", 3))
			c.pause(2 * time.Second)
			c.check(os.Remove(c.path("stalled-a")))
			c.checkRecoveryFollowsPowerLoss("a3")
		})
	}
}
