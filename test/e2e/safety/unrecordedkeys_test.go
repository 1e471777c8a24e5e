// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// logKeys logs the keys on the disk, the keys in the CIB and the warnings that an administrator would see.
func (c *cluster) logKeys(node int) {
	c.t.Helper()
	recorded := regexp.MustCompile(`disk_keys="[^"]*"`).FindAllString(c.run(node, "cibadmin -Q"), -1)
	c.t.Log("on the disk:", c.keyOwners(), "recorded:", recorded, "active:", c.activeNodes())
	c.t.Log(c.try(node, "crm_verify -LV"))
}

// positionalCluster starts four nodes that use fence_scsi with positional keys, which means that each node's key
// is derived from its position in the nodelist. The service runs on node3, and the given node holds the SCSI
// reservation.
func positionalCluster(t *testing.T, holder int) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.installSCSIAgent(n)
	}
	c.start(1, 2, 3, 4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, "primitive disk stonith:fence_scsi params devices="+c.path("shared")+
		` pcmk_host_list="node1 node2 node3 node4" meta provides=unfencing`+"\n"+service+preferNode3+
		"\nlocation spare svc 50: node1\nlocation device disk 100: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	// The first node to be unfenced gets the reservation, and that could be any node. Assign
	// the reservation to the node that the caller has chosen.
	c.check(os.Remove(c.path("disks/shared/holder")))
	c.check(os.Symlink(name(holder), c.path("disks/shared/holder")))
	return c
}

// removeSecondNode stops node2 and removes it from the nodelist, which moves node3 and node4 up by one position.
func (c *cluster) removeSecondNode() {
	c.t.Helper()
	c.stop(2)
	for _, n := range []int{1, 3, 4} {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "node {\nname: node2\nnodeid: 2\nring0_addr: 127.0.0.12\n}\n", "", 1))
	}
	c.run(1, "corosync-cfgtool -R")
	c.run(1, "crm_node --force -R node2")
	c.pause(15 * time.Second)
}

// This test checks that storage fencing still works after node2, which holds the SCSI reservation, has been removed
// from the nodelist. Node3 moves up to the position of node2. The key that fence_scsi now computes for node3 is
// therefore the former key of node2. That key already holds the reservation, so the agent does not register it again.
// As a result, the unfencing of node3 succeeds, but node3 keeps its old key. When node3 hangs, the service must not
// start on node1 as long as node3 can still write to the disk.
func TestSCSIFencingStaysSafeAfterReservationHolderIsRemoved(t *testing.T) {
	for title, holder := range map[string]int{"control": 1, "holder removed": 2} {
		t.Run(title, func(t *testing.T) {
			c := positionalCluster(t, holder)
			c.removeSecondNode()
			c.awaitIdle(1)
			c.awaitService(3)
			c.logKeys(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// This test checks that fencing node4 does not cut node3 off from the disk. After node2 is removed from the
// nodelist, node4 has the former position of node3. The key that fence_scsi derives for node4 is therefore the one
// that node3 has registered.
func TestSCSIFencingDoesNotRevokeKeyOfAnotherNode(t *testing.T) {
	for title, prepare := range map[string]func(*cluster){
		"control": func(*cluster) {},
		"slow stop": func(c *cluster) {
			c.loadConfig(1, service+" op stop timeout=120s interval=0")
			c.awaitIdle(1)
			c.write("slow-stop", 0o644, "60")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := positionalCluster(t, 1)
			prepare(c)
			c.removeSecondNode()
			c.logKeys(1)
			c.signalProcesses(4, "", syscall.SIGSTOP)
			c.pause(20 * time.Second)
			if c.hasFile("active-node3") && !strings.Contains(c.keyOwners(), "node3") {
				t.Errorf("node3 runs the service, but the disk has the keys %s\n%s", c.keyOwners(), c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that reverting a faulty change of a fence_scsi device restores the original key of each node.
// The change switches the device to new keys, and adds a disk that does not exist. The resulting unfencing
// registers the new key on the first disk, and then fails on the missing disk. After the change has been reverted,
// fencing node3 must still revoke the disk access of node3.
func TestRevertingDeviceChangeRestoresSCSIKey(t *testing.T) {
	for title, params := range map[string]string{"control": "", "new key": "key_value=hash"} {
		t.Run(title, func(t *testing.T) {
			c := reservationCluster(t, "", "")
			const device = `primitive disk stonith:fence_scsi params devices="%s" %s pcmk_host_list="node1 node2 node3" meta provides=unfencing`
			c.run(1, "crm -w resource stop svc")
			c.loadConfig(1, fmt.Sprintf(device, c.path("shared")+","+c.path("mistyped"), params))
			c.awaitOutput(1, "crm_mon -1", "on of node3: Failed")
			c.pause(20 * time.Second)
			for c.t.Context().Err() == nil && strings.Contains(c.run(1, "crm_mon -1"), "Pending Fencing") {
				c.pause(time.Second)
			}
			c.loadConfig(1, fmt.Sprintf(device, c.path("shared"), ""))
			c.run(1, "crm resource start svc")
			c.awaitService(3)
			c.awaitIdle(1)
			c.pause(5 * time.Second)
			c.awaitIdle(1)
			c.logKeys(1)
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// This test checks that storage fencing still works after one fence_scsi device has replaced another. An
// administrator adds a device with key_value=hash, and then deletes the old device. The two devices use different
// keys, but a node can have only one key on a disk. The device that unfences a node last therefore determines
// which key is registered.
func TestSCSIFencingWorksAfterDeviceReplacement(t *testing.T) {
	for title, id := range map[string]string{"control": "hashed", "sorted first": "by-hash"} {
		t.Run(title, func(t *testing.T) {
			c := reservationCluster(t, "", "")
			c.run(1, "crm -w resource stop svc")
			c.loadConfig(1, "primitive "+id+" stonith:fence_scsi params devices="+c.path("shared")+
				` key_value=hash pcmk_host_list="node1 node2 node3" meta provides=unfencing`)
			c.awaitIdle(1)
			c.logKeys(1)
			c.run(1, "crm -w resource stop disk")
			c.run(1, "crm -w configure delete disk")
			c.run(1, "crm -w resource start svc")
			c.awaitService(3)
			c.pause(5 * time.Second)
			c.awaitIdle(1)
			c.logKeys(1)
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// twoDiskCluster starts three nodes on which fence_scsi can use two disks, "shared" and "other". The service runs
// on node3. In the given configuration, @DIR@ stands for the directory that contains the disks.
func twoDiskCluster(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.write("other", 0o644, "")
	for n := 1; n <= 3; n++ {
		c.installSCSIAgent(n)
		file := name(n) + "/persist"
		c.write(file, 0o755, strings.NewReplacer("mkdir", "for disk; do :; done\nmkdir", "disks/shared", "disks/${disk##*/}").Replace(c.read(file)))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, strings.ReplaceAll(config, "@DIR@", c.dir)+"\n"+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// hashedDevice returns the configuration of a fence_scsi device that is named after its disk.
func hashedDevice(disk string) string {
	return "primitive " + disk + " stonith:fence_scsi params devices=@DIR@/" + disk +
		` key_value=hash pcmk_host_list="node1 node2 node3" meta provides=unfencing` + "\n"
}

func TestFencingLevelRevokesAccessToEveryDisk(t *testing.T) {
	c := twoDiskCluster(t, hashedDevice("other")+hashedDevice("shared")+"fencing_topology other,shared")
	c.run(1, "crm_verify -LV")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	c.checkTakeoverFollowsRevocation()
}

func TestVerifyWarnsAboutIncompleteSCSIFencingSetup(t *testing.T) {
	out, _ := twoDiskCluster(t, hashedDevice("other")+hashedDevice("shared")).try(1, "crm_verify -LV")
	if !strings.Contains(out, "could still write to the disks of shared") {
		t.Errorf("crm_verify printed %q", out)
	}
}

// This test checks that the CIB keeps its record of a node's fence_scsi key after a controller restart, a refresh
// or a fencing of the node. The test then changes the device's key_value while the node hangs, and expects the
// status to report that the node's key has changed.
func TestCIBKeepsRecordOfSCSIKey(t *testing.T) {
	for title, event := range map[string]func(*cluster){
		"controller restart": func(c *cluster) { c.signalProcesses(3, "crmd", syscall.SIGKILL) },
		"refresh":            func(c *cluster) { c.run(1, "crm_resource --refresh") },
		"earlier fencing":    func(c *cluster) { c.powerOff(3); c.awaitService(1); c.start(3) },
	} {
		t.Run(title, func(t *testing.T) {
			c := reservationCluster(t, "", "")
			event(c)
			c.pause(5 * time.Second)
			c.awaitService(3)
			c.awaitIdle(1)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitOnline(1, 2)
			c.run(1, "crm resource param disk set key_value hash")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitOutput(1, "crm_mon -1", "reservation key has changed")
		})
	}
}

// This test removes node2 from the nodelist, which changes the positional fence_scsi keys of node3 and node4. It
// checks that the status advises setting key_value=hash, and that node3 can be fenced again once the administrator
// has done so.
func TestStatusRecommendsHashedKeysAfterNodeRemoval(t *testing.T) {
	for title, command := range map[string]string{
		"control":          "crm_mon -1",
		"standby":          "crm node standby node4",
		"requires fencing": "crm resource meta svc set requires fencing",
	} {
		t.Run(title, func(t *testing.T) {
			c := positionalCluster(t, 2)
			c.run(1, "crm_attribute -n fencing-check-interval -v 10s")
			c.run(1, command)
			before := strings.Fields(c.keyOwners())
			c.removeSecondNode()
			c.awaitOutput(1, "crm_mon -1", "set key_value=hash")
			t.Log(c.run(1, "crm_mon -1"))
			c.run(1, "crm -w resource param disk set key_value hash")
			if owners := c.keyOwners(); strings.Contains(owners, before[2]) || strings.Contains(owners, before[3]) {
				t.Errorf("a node still has its former key: %s", owners)
			}
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			c.checkTakeoverFollowsRevocation()
		})
	}
}
