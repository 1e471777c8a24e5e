// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func installsAgent(c *cluster) {
	c.installVersion("")
	editsAgent("file=", "file=new")(c)
}

// This test checks that a cold start of the cluster nodes does not start a second copy of a service that is
// colocated with a clone. The service keeps running on the remote node node4 while the cluster nodes are without
// power.
func TestColdStartDoesNotDuplicateColocatedRemoteService(t *testing.T) {
	const clone = "primitive base ocf:test:db params prefix=base\nclone bases base\n"
	const colocation = "colocation with inf: svc bases\n"
	const never, always = "location far svc resource-discovery=never 200: node4", "location far svc 200: node4"
	attribute := func(config string) []remoteStep {
		return []remoteStep{
			installsAgent, runsTool("crm_attribute -n ready -v 1 -N node3"), runsTool("crm_attribute -n ready -v 1 -l reboot -N node4"),
			configures(clone + "location usable bases rule -inf: not_defined ready\n" + config), serviceReaches(4), cyclesPower,
		}
	}
	prerequisite := func(config string) []remoteStep {
		return []remoteStep{
			installsAgent, configures(clone + config),
			configures("primitive net ocf:test:db params prefix=net\nlocation local net -inf: node4"), configures("order route Mandatory: net node4"),
			editsAgent("\nstart)", "\nstart) [ $OCF_RESKEY_prefix = net ] && exit 1;", "file=", "file=next"),
			serviceReaches(4), cyclesPower, waitsSeconds(4),
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"attribute control":    attribute(colocation + always),
		"attribute":            attribute(colocation + never),
		"prerequisite control": prerequisite(never),
		"prerequisite":         prerequisite(colocation + never),
	})
}

// This test checks that a resource can start before the remote node node4 is connected, if the resource cannot be
// running on node4. A location constraint names node4, bans the resource from that node, and has
// resource-discovery=never.
func TestResourceBannedFromRemoteNodeStartsWithoutWaiting(t *testing.T) {
	steps := func(rule string) []remoteStep {
		return []remoteStep{
			installsAgent, configures("primitive db ocf:test:db params prefix=db\nlocation local db resource-discovery=never -inf: node4\n" + rule),
			runsTool("crm resource unmanage node4"), editsAgent("file=", "file=next"), cyclesPower,
			func(c *cluster) {
				lab.Until(c.t, 15*time.Second, "db starts", c.fileContains("actions.log", "start nextnewdb"))
			},
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{"control": steps(""), "rule": steps("location liked db rule 10: rack eq 1")})
}

// This test checks that the cluster reads an agent's metadata for a parameter change, even if an earlier reload
// was canceled.
//
// An administrator sets the parameter "port", which the agent does not declare yet. While the cluster is reading
// the metadata, the administrator deletes the parameter, which cancels the reload. The agent is then upgraded to a
// version in which a change of the port requires a restart. The administrator sets the port again. In the end,
// only one copy of the service may be running.
func TestMetadataIsCheckedAgainAfterCanceledReload(t *testing.T) {
	steps := func(wait time.Duration) []remoteStep {
		return []remoteStep{
			configures("primitive svc ocf:test:db"), editsAgent("\nmeta-data)", "\nmeta-data) sleep 3;"),
			setsPort, waitsSeconds(wait), runsTool("crm_resource -r svc -d port"), waitsSeconds(10),
			upgradesAgent, setsPort, runsTool("crm_attribute -N node2 -n unrelated -v 1"), runsTool("crm_standby -N node3 -v on"),
		}
	}
	runVersionScenarios(t, map[string][]remoteStep{"control": steps(4), "withdrawn": steps(0)})
}

// This test checks that the cluster ignores a successful fencing through the wrong outlet, even if the DC's
// controller crashes. An administrator corrects the outlet of node3's only fence device while the agent is
// running. The service must not be recovered until the correct outlet is off.
func TestFencingThroughWrongOutletIsIgnoredAfterDCCrash(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, powerStrip("a", "a", 4)+"location runner a -inf: node1\nproperty stonith-action=off")
		c.write("stall-a", 0o644, "")
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.awaitCreation("stalled-a")
		c.loadConfig(1, powerStrip("a", "a", 3))
		if faulty {
			c.signalProcesses(1, "crmd", syscall.SIGKILL)
		}
		c.pause(4 * time.Second)
		c.check(os.Remove(c.path("stalled-a")))
		c.checkRecoveryFollowsPowerLoss("a3")
	})
}

// This test checks that the reboot of a node discards an attribute update that is still waiting for the end of its
// dampening delay.
func TestDampenedAttributeIsDiscardedAtReboot(t *testing.T) {
	for title, x := range map[string]struct {
		delay  string
		absent time.Duration
	}{"control": {"0", 6}, "short absence": {"20s", 0}, "long absence": {"20s", 6}} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.loadConfig(1, "location usable svc rule -inf: defined broken")
			c.run(3, "attrd_updater -n broken -B 1 -d "+x.delay)
			c.stop(3)
			c.powerOff(3)
			c.pause(x.absent * time.Second)
			c.start(3)
			c.awaitService(3)
			c.write("actions.log", 0o644, "")
			c.pause(22 * time.Second)
			wantsActionCount("stop node3", 0)(c)
		})
	}
}
