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

// An attribute is missing for 4 s, and its dampening delay is 10 s. The timer of an earlier update, whose value
// has already been written, must not publish the change.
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

// An edited dump is installed as cib.xml on one stopped node. A typing mistake in it must not disable the cluster.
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

// The administrator renames the set of cluster properties, and its nvpairs keep their IDs.
func TestRenamedPropertySetDoesNotDisableRecovery(t *testing.T) {
	c := clusterWithAttributes(t, 0, "")
	defer c.logStatusAtEnd(2)
	c.write("new.xml", 0o600, strings.Replace(c.run(1, "cibadmin -Q -o crm_config"), `"cib-bootstrap-options"`, `"options"`, 1))
	c.run(1, "cibadmin -R -o crm_config -x "+c.path("new.xml"))
	c.powerOff(1)
	lab.Until(t, 45*time.Second, "the lost node is fenced", c.fileContains("fencing.log", "fenced"))
	c.awaitIdle(2)
}

// Setting an attribute for a node that has not been seen must not exempt that node from startup fencing.
func TestAttributeOfUnseenNodeDoesNotPreventFencing(t *testing.T) {
	c := startedCluster(t, fenceDevice+service)
	c.powerOff(1, 2, 3)
	c.start(1)
	c.awaitOutput(1, "attrd_updater -N node3 -n connected -U 1", "")
	c.start(2)
	c.awaitService(1, 2)
	c.check(c.fileContains("fencing.log", "fenced")())
}

// After a power failure, the administrator edits cib.xml with CIB_file before starting the cluster.
func TestOfflineEditKeepsLoggedWrites(t *testing.T) {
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

// A request that replaces the status element with another element must be refused, or at least be harmless.
func TestMistypedStatusReplacementDoesNotDisableRecovery(t *testing.T) {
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

// An attribute of node3 is missing for a few seconds, and its delay is 60 s. Meanwhile, node2 shuts down.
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
