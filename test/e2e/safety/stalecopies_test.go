// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// cutOffCluster starts three nodes with storage fencing and a service on node3. It calls the function "lose",
// which must make the cluster lose node3. It then waits until node3 has been cut off from the disks and the
// service has been recovered on node1. The old copy of the service is still active on node3.
func cutOffCluster(t *testing.T, lose func(*cluster)) *cluster {
	t.Helper()
	c := newCluster(t, 3, "token: 3000")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.dir))
	}
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "<parameters/>",
		`<parameters><parameter name="mark"><content type="string"/></parameter></parameters>`, 1))
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	lose(c)
	c.awaitText("fencing.log", "off node3")
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	c.write("fencing.log", 0o644, "")
	c.write("actions.log", 0o644, "")
	return c
}

// checkOldCopyStaysCutOff fails if node3 is unfenced while its old copy of the service is active.
func (c *cluster) checkOldCopyStaysCutOff() {
	c.t.Helper()
	c.pause(15 * time.Second)
	c.t.Logf("the device did:\n%sthe agent did:\n%s", c.read("fencing.log"), c.read("actions.log"))
	c.t.Log(c.try(1, "crm_mon -1"))
	for line := range strings.Lines(c.read("fencing.log")) {
		if strings.HasPrefix(line, "on node3") && strings.Contains(line, "active-node3") {
			c.t.Errorf("the old copy has regained its disks: %s", line)
		}
	}
}

func killStackOfNode3(c *cluster) {
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.signalProcesses(3, "", syscall.SIGKILL)
}

func freezeNode3(c *cluster) { c.signalProcesses(3, "", syscall.SIGSTOP) }
func resumeNode3(c *cluster) { c.signalProcesses(3, "", syscall.SIGCONT) }

// This test checks that renaming a resource does not let an old copy of its service regain disk access. Node3 has
// been cut off from the disks, but the service still runs there. The resource is renamed, and node3 returns. Node3
// must not be unfenced while the old copy is active.
func TestNodeStaysFencedWhileItRunsOldCopyOfRenamedResource(t *testing.T) {
	startStack := func(c *cluster) { c.start(3) }
	stopInMaintenance := func(c *cluster) {
		c.loadConfig(1, "property maintenance-mode=true")
		c.awaitIdle(1)
		c.stop(3)
		c.loadConfig(1, "property maintenance-mode=false")
	}
	for title, tc := range map[string]struct{ lose, recover func(*cluster) }{
		"stack killed":  {killStackOfNode3, startStack},
		"stack stopped": {stopInMaintenance, startStack},
		"node frozen":   {freezeNode3, resumeNode3},
	} {
		t.Run(title, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				c := cutOffCluster(t, tc.lose)
				id := "svc"
				c.run(1, "crm -w resource stop svc")
				if faulty {
					id = "renamed"
					c.run(1, "crm configure rename svc renamed")
				}
				c.run(1, "crm -w resource start "+id)
				c.awaitCreation("active-node1")
				tc.recover(c)
				c.checkOldCopyStaysCutOff()
			})
		})
	}
}

// This test checks that a manual unfencing does not give an old copy of a service access to the disks. Node3 has
// been cut off from the disks, and rejoins in maintenance mode, so the cluster does not stop the copy that still
// runs there. An administrator then asks to unfence node3.
func TestManualUnfencingKeepsStaleInstanceOffDisks(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, freezeNode3)
		c.loadConfig(1, "property maintenance-mode=true")
		c.awaitIdle(1)
		resumeNode3(c)
		c.pause(10 * time.Second)
		t.Log(c.try(1, "crm_mon -1"))
		if faulty {
			t.Log(c.try(1, "stonith_admin --unfence node3")) // The test also passes if the request is refused.
		}
		c.checkOldCopyStaysCutOff()
	})
}

// This test checks that a configuration change does not let an old copy of a service regain disk access. Node3 is cut
// off from the disks, but the copy still runs there. Meanwhile, the resource gets a new parameter, becomes a clone, or
// is excluded from probes on node3. Node3 then returns, and must not be unfenced while the copy is active.
func TestNodeStaysFencedWhileItRunsOldCopyOfReconfiguredResource(t *testing.T) {
	for title, change := range map[string]func(*cluster){
		"parameter": func(c *cluster) { c.run(1, "crm resource param svc set mark moved") },
		"clone":     func(c *cluster) { c.loadConfig(1, "clone copies svc meta clone-max=1") },
		"no probe":  func(c *cluster) { c.loadConfig(1, "location away svc resource-discovery=never -inf: node3") },
	} {
		t.Run(title, func(t *testing.T) {
			c := cutOffCluster(t, killStackOfNode3)
			change(c)
			c.awaitIdle(1)
			c.start(3)
			c.checkOldCopyStaysCutOff()
		})
	}
}

// This test checks that a manual unfencing with fence_scsi does not give an old copy of a service access to the
// disk. Node3 has been cut off from the disk, and rejoins while the resource is unmanaged, so the copy on node3
// keeps running. The cluster status recommends unfencing node3 manually, and the administrator tries that.
func TestManualSCSIUnfencingKeepsStaleInstanceOffDisk(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := reservationCluster(t, "key_value=hash", "")
		c.loadConfig(1, "property fencing-check-interval=10s")
		freezeNode3(c)
		c.awaitCreation("active-node1")
		c.awaitIdle(1)
		c.run(1, "crm resource unmanage svc")
		c.awaitIdle(1)
		resumeNode3(c)
		c.awaitOnline(1, 2, 3)
		c.pause(20 * time.Second)
		t.Log(c.try(1, "crm_mon -1"))
		t.Log(c.try(1, "stonith_admin --readiness"))
		if faulty {
			t.Log(c.try(1, "stonith_admin --unfence node3")) // The test also passes if the request is refused.
		}
		c.checkTakeoverFollowsRevocation()
	})
}

// This test checks that a returning node is not unfenced until the old copy of its service has stopped. Each case
// delays the stop in a different way: the stop action is slow, the cluster does not stop orphaned resources, or the
// node is in maintenance.
func TestUnfencingWaitsUntilStaleInstanceHasStopped(t *testing.T) {
	rename := func(c *cluster) {
		c.run(1, "crm -w resource stop svc")
		c.run(1, "crm configure rename svc renamed")
		c.run(1, "crm -w resource start renamed")
	}
	for title, change := range map[string]func(*cluster){
		"control": func(*cluster) {},
		"orphans are kept": func(c *cluster) {
			rename(c)
			c.loadConfig(1, "property stop-orphan-resources=false")
		},
		"renamed in maintenance": func(c *cluster) {
			rename(c)
			c.run(1, "crm node maintenance node3")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := cutOffCluster(t, freezeNode3)
			change(c)
			c.awaitIdle(1)
			c.write("slow-stop", 0o644, "5")
			resumeNode3(c)
			c.checkOldCopyStaysCutOff()
		})
	}
}

// This test checks that a manual unfencing does not give an old copy of a service access to the disks while the
// copy is still stopping. Node3 returns after it was cut off from the disks, and the cluster begins a slow stop of
// the copy. An administrator asks to unfence node3 during that stop.
func TestManualUnfencingIsSafeDuringSlowStop(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, freezeNode3)
		c.write("slow-stop", 0o644, "10")
		resumeNode3(c)
		c.awaitText("actions.log", "stop node3")
		if faulty {
			t.Log(c.try(1, "stonith_admin --unfence node3")) // The test also passes if the request is refused.
		}
		c.checkOldCopyStaysCutOff()
	})
}
