// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const storedCIB = "/var/lib/pacemaker/cib/cib.xml"

// withControl runs a scenario once without its fault and once with it.
func withControl(t *testing.T, scenario func(t *testing.T, faulty bool)) {
	t.Helper()
	t.Parallel()
	t.Run("control", func(t *testing.T) { scenario(t, false) })
	t.Run("fault", func(t *testing.T) { scenario(t, true) })
}

func (c *cluster) logStatusAtEnd(node int) {
	out, _ := c.try(node, "crm_mon -1")
	c.t.Logf("%d fencings, actions:\n%s\n%s", c.fencings(), c.read("actions.log"), out)
}

// This test checks that a timer from an earlier update does not shorten an attribute's dampening delay of 10 s. Node2
// sets the attribute to the value that the CIB already has. This redundant update starts a dampening timer. Node3 then
// deletes its own value of the attribute, and sets the value again 4 s later. Node2's timer expires during those 4 s.
// The deletion must not be written to the CIB at that point, because the clone instance on node3 would then stop.
func TestLeftoverTimerDoesNotShortenDampening(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		c.run(1, "attrd_updater -n connected -B 2 -d 10s")
		c.pause(8 * time.Second)
		sender := 1
		if faulty {
			sender = 2
		}
		c.run(sender, "attrd_updater -N node2 -n connected -B 2 -d 10s")
		c.pause(8 * time.Second)
		c.run(3, "attrd_updater -n connected -D")
		c.pause(4 * time.Second)
		c.run(3, "attrd_updater -n connected -B 1 -d 10s")
		c.pause(8 * time.Second)
		c.wantNoInstanceStopped()
	})
}

// This test checks that an invalid cib.xml on one node does not disable recovery. An edited dump with a high
// version and a misspelled XML attribute is installed on node3 while node3 is stopped. Node3 then starts, and
// node1 loses power. The service of node1 must be recovered.
func TestInvalidStoredCIBDoesNotDisableRecovery(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+service+"\nlocation home svc 100: node1")
		defer c.logStatusAtEnd(2)
		c.awaitService(1)
		c.stop(3)
		dump := regexp.MustCompile(` epoch="\d+"`).ReplaceAllString(c.run(1, "cibadmin -Q"), ` epoch="100"`)
		attribute := "description"
		if faulty {
			attribute = "descripton"
		}
		c.write("node3"+storedCIB, 0o600, strings.Replace(dump, `<primitive id="svc"`, `<primitive id="svc" `+attribute+`="web"`, 1))
		c.start(3)
		c.pause(15 * time.Second)
		c.logStatusAtEnd(2)
		c.powerOff(1)
		lab.Until(t, 45*time.Second, "the service is recovered", c.runsOn(2, 3))
	})
}

// This test checks that a lost node is still fenced after an administrator has renamed the set of cluster
// properties. The nvpairs in the set keep their IDs.
func TestRenamedPropertySetDoesNotDisableRecovery(t *testing.T) {
	c := clusterWithAttributes(t, 0, "")
	defer c.logStatusAtEnd(2)
	c.write("new.xml", 0o600, strings.Replace(c.run(1, "cibadmin -Q -o crm_config"), `"cib-bootstrap-options"`, `"options"`, 1))
	c.run(1, "cibadmin -R -o crm_config -x "+c.path("new.xml"))
	c.powerOff(1)
	lab.Until(t, 45*time.Second, "the lost node is fenced", c.fileContains("fencing.log", "fenced"))
	c.awaitIdle(2)
}

// This test checks that a node does not escape startup fencing just because an attribute was set for it. The node has
// been down ever since the cluster started, so it must be fenced.
func TestAbsentNodeWithAttributesIsFencedAtStartup(t *testing.T) {
	c := startedCluster(t, fenceDevice+service)
	c.powerOff(1, 2, 3)
	c.start(1)
	c.awaitOutput(1, "attrd_updater -N node3 -n connected -U 1", "")
	c.start(2)
	c.awaitService(1, 2)
	c.check(c.fileContains("fencing.log", "fenced")())
}

// This test checks that an offline edit of cib.xml keeps the writes that were made just before a power failure.
// After the power failure, an administrator edits the file on each node by using CIB_file, and then starts the
// cluster.
func TestOfflineEditAfterPowerLossKeepsRecentWrites(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, noFencing)
		c.pause(3 * time.Second)
		c.loadConfig(1, "primitive kept ocf:test:service meta target-role=Stopped")
		if !faulty {
			c.pause(3 * time.Second)
		}
		c.powerOff(1, 2, 3)
		for n := 1; n <= 3; n++ {
			c.inNamespace("env", "CIB_file="+c.path(name(n)+storedCIB), "quorate", "crm_attribute", "-n", "maintenance-mode", "-v", "true")
		}
		c.start(1, 2, 3)
		c.wantResources(1, 2, 3)
		t.Log(c.run(1, "cib discarded"))
	})
}

// This test asks the cluster to replace the CIB's status element with a tickets element. That request must not disable
// recovery. The cluster is allowed to refuse the request. When the DC loses power afterward, it must be fenced.
func TestInvalidStatusReplacementDoesNotDisableRecovery(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		defer c.logStatusAtEnd(2)
		element := "<status/>"
		if faulty {
			element = "<tickets/>"
		}
		t.Log(c.try(1, "cibadmin --replace --xpath /cib/status -X "+element))
		c.pause(5 * time.Second)
		c.powerOff(1)
		lab.Until(t, 45*time.Second, "the lost DC is fenced", c.fileContains("fencing.log", "fenced"))
	})
}

// This test checks that the shutdown of another node does not cut short an attribute's dampening delay of 60 s. Node3
// deletes its value and sets it again a few seconds later. Node2 shuts down between these two steps. The instance on
// node3 depends on the attribute and must keep running.
func TestShutdownOfOtherNodeDoesNotEndDampening(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithAttributes(t, 0, "")
		c.run(3, "attrd_updater -n connected -Y -d 60s")
		c.run(3, "attrd_updater -n connected -D")
		if faulty {
			c.stop(2)
		}
		c.pause(4 * time.Second)
		c.run(3, "attrd_updater -n connected -U 1")
		if strings.Contains(c.read("actions.log"), "stop node3") {
			t.Error("the instance on node3 was stopped before the delay ended")
		}
	})
}
