// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// cutOffCluster starts three nodes with storage fencing and a service on node3. It then calls lose, and waits until
// node3 has been cut off and the service has been recovered on node1. The old copy is still active on node3.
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

// A service is renamed while its old copy still runs on a node that is cut off. That copy must not regain the disks
// when the node returns.
func TestOldCopyOfRenamedServiceStaysCutOff(t *testing.T) {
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

// A node that was cut off rejoins in maintenance mode, so its old copy is not stopped. A request to unfence that member
// must not reconnect the copy.
func TestOldCopyOnMemberStaysCutOffOnRequest(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, freezeNode3)
		c.loadConfig(1, "property maintenance-mode=true")
		c.awaitIdle(1)
		resumeNode3(c)
		c.pause(10 * time.Second)
		t.Log(c.try(1, "crm_mon -1"))
		if faulty {
			t.Log(c.try(1, "stonith_admin --unfence node3")) // A refusal would be safe.
		}
		c.checkOldCopyStaysCutOff()
	})
}

// The service's definition changes in other ways while its old copy still runs on a node that is cut off.
func TestOldCopyOfChangedServiceStaysCutOff(t *testing.T) {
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

// A node that fence_scsi has cut off rejoins with an unmanaged old copy. The status recommends a manual unfencing, which
// must not reconnect that copy.
func TestOldCopyOnMemberKeepsNoReservation(t *testing.T) {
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
			t.Log(c.try(1, "stonith_admin --unfence node3")) // A refusal would be safe.
		}
		c.checkTakeoverFollowsRevocation()
	})
}

// The cluster cannot stop the old copy at once when its node resumes. The node must not be unfenced before that stop.
func TestOldCopyThatIsNotStoppedYetStaysCutOff(t *testing.T) {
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

// The old copy is managed, and is still stopping when an administrator asks to unfence its node.
func TestOldCopyThatIsStoppingStaysCutOffOnRequest(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := cutOffCluster(t, freezeNode3)
		c.write("slow-stop", 0o644, "10")
		resumeNode3(c)
		c.awaitText("actions.log", "stop node3")
		if faulty {
			t.Log(c.try(1, "stonith_admin --unfence node3")) // A refusal would be safe.
		}
		c.checkOldCopyStaysCutOff()
	})
}
