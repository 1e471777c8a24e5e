// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a cold start of the cluster nodes does not cause the promotion of a second clone instance.
// The promoted instance keeps running on the remote node node4. The connection resource of node4 is colocated with
// that clone, and the colocation does not specify a role.
func TestNoDoublePromotionWithColocatedRemoteConnection(t *testing.T) {
	steps := func(colocation string) string {
		return tracedRemote + tracedDatabase + "clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 200: node4" +
			"|crm_attribute -n ready -v 1 -N node3|crm_attribute -n ready -v 1 -l reboot -N node4" +
			"|load location usable dbs " + exclusiveRule + colocation + "|idle|file top.db.node4" +
			"|load primitive net ocf:test:traced\nlocation local net -inf: node4|idle|load order route Mandatory: net node4|idle" +
			"|file top.db.node4|sh echo 3 >slow.start.net" + stepsColdStart + "|sleep 9"
	}
	colocated := steps("\ncolocation near inf: node4 dbs")
	probed := strings.NewReplacer(exclusiveRule, banningRule, "|sh echo 3 >slow.start.net", "|crm resource unmanage node4|idle").Replace
	runNestedCases(t, map[string]string{
		"control": steps(""), "colocated": colocated,
		"no order":       strings.Replace(colocated, "|load order route Mandatory: net node4", "", 1),
		"probed control": probed(steps("")), "probed": probed(colocated),
	})
}

// sizedRunner starts a cluster that uses [sizedAgent], and returns a function that runs
// scenario steps on that cluster. The edits are pairs of old and new strings, which are
// replaced in the agent's script.
func sizedRunner(t *testing.T, edits ...string) func(steps string) {
	c := newCluster(t, 3, "token: 3000")
	c.write("ocf/test/sized", 0o755, strings.NewReplacer(append(edits, "@DIR@", c.dir)...).Replace(sizedAgent))
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice)
	return func(steps string) {
		for step := range strings.SplitSeq(sizedAbbreviations.Replace(steps), ";") {
			line, noWait := strings.CutSuffix(strings.TrimSpace(step), " &")
			if out := c.runSizedStep(line); out != "" {
				t.Log(out)
			}
			if !noWait {
				c.awaitIdle(1)
			}
		}
		t.Log(c.read("witness.log"), c.matching("role-*"))
	}
}

// This test checks that a second instance is not promoted if a probe times out. A parameter changes in maintenance
// mode, and the clone is refreshed. The probe then runs the agent a second time with the earlier parameters, to
// find out whether the instance is promoted. Each run takes more than half of the timeout, so the second run times
// out.
func TestProbeTimeoutDoesNotCauseSecondPromotion(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		run := sizedRunner(t, "\ncode=", "\n[ $action = probe ] && [ -e busy ] && sleep $(cat busy)\ncode=")
		seconds := map[bool]string{false: "1", true: "3"}[faulty]
		run("CLONE op monitor interval=0 timeout=5s; MAINTENANCE true; SET address -v B; write busy " + seconds +
			"; REFRESH; write busy 0; SWITCH; MAINTENANCE false; want 0 twice")
	})
}

// This test checks that a resource is recovered if it fails while its reload is waiting for the agent's metadata.
func TestFailureIsRecoveredWhileReloadAwaitsMetadata(t *testing.T) {
	const change = "PLAIN; write slow-meta-data; SET size -v 2 &; pause 1 &;"
	runSizedScenarios(t, map[string]string{
		"control": change + "pause 5; FAIL; want 1 stop",
		"fail":    change + "FAIL; pause 4; want 1 stop",
		"monitor": change + "write exit-monitor 1; pause 4; want 1 stop",
	})
}

// This test checks that the shutdown of node2 does not cut short the dampening delay of an attribute on node3.
// First, node2 deletes the attribute, although the attribute is not set on node2. Later, node3 sets the attribute
// with a delay of 10 s, and node2 shuts down. Node3 deletes the attribute again within the delay, so the value
// must never take effect.
func TestDeletingAnUnsetAttributeDoesNotShortenLaterDampening(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		c.loadConfig(1, "location usable svc rule -inf: defined broken")
		if faulty {
			c.run(2, "attrd_updater -n broken -D -d 10s")
		}
		c.pause(12 * time.Second)
		c.write("actions.log", 0o644, "")
		c.run(3, "attrd_updater -n broken -B 1 -d 10s")
		c.stop(2)
		c.pause(2 * time.Second)
		c.run(3, "attrd_updater -n broken -D -d 10s")
		c.pause(2 * time.Second)
		wantsActionCount("stop node3", 0)(c)
	})
}

// This test checks that a new DC rejects a fencing result if the device has been moved or disabled since the fencing
// began. The agent of node3's only device is switching the wrong outlet when an administrator corrects the
// configuration. The DC's controller then crashes. The service must not be recovered until the correct outlet is off.
func TestNewDCIgnoresResultOfReconfiguredFenceDevice(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "moved", "stopped"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 4)+"location runner a -inf: node1\nproperty stonith-action=off")
			c.write("stall-a", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitCreation("stalled-a")
			if title == "stopped" {
				c.run(1, "crm -F resource stop a")
				c.loadConfig(1, powerStrip("b", "a", 3))
			} else {
				c.loadConfig(1, powerStrip("a", "a", 3)+"location runner a -inf: node2")
			}
			if title != "control" {
				c.signalProcesses(1, "crmd", syscall.SIGKILL)
			}
			c.pause(4 * time.Second)
			c.check(os.Remove(c.path("stalled-a")))
			c.checkRecoveryFollowsPowerLoss("a3")
		})
	}
}

// This test checks that a clone instance is restarted instead of migrated if one commit both moves the instance
// and changes a parameter. A migration would not apply the new value.
//
// First, the instance migrates live with mode=A, and is then restarted with mode=B. The commit under test sets
// mode=A again. That value matches the history entry of the earlier migration, but the running instance uses
// mode=B.
func TestCloneInstanceRestartsInsteadOfMigratingIfParameterIsReverted(t *testing.T) {
	steps := func(mode string) string {
		return "CLONE meta allow-migrate=true | clone dbs db meta promotable=true clone-max=2 | location l dbs -inf: node1;" +
			"SET mode -v A; load location l dbs -inf: node2; SET mode -v B;" + promotionScore("node1", "90") + promotionScore("node3", "900") +
			"load location l dbs -inf: node1 | primitive db ocf:test:sized params size=1 mode=" + mode +
			" op monitor interval=2s op monitor interval=1s role=Promoted meta allow-migrate=true; want 0 migrate_to db node1"
	}
	runSizedScenarios(t, map[string]string{"control": steps("C"), "undone": steps("A")})
}

// This test checks that a cold start of the cluster nodes does not promote a second instance. The promoted
// instance keeps running on the remote node node4. The connection to node4 is colocated with the resource "net",
// which is ordered after the clone's start or promotion.
func TestColdStartDoesNotPromoteTwiceIfRemoteConnectionDependsOnTheClone(t *testing.T) {
	steps := func(constraints string) string {
		return tracedRemote + tracedDatabase + "clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 200: node4" +
			"|crm_attribute -n ready -v 1 -N node3|crm_attribute -n ready -v 1 -l reboot -N node4" +
			"|load location usable dbs " + exclusiveRule + "|idle|file top.db.node4" +
			"|load primitive net ocf:test:traced\nlocation local net -inf: node4\nlocation home net 100: node3|idle" +
			"|load primitive link ocf:test:traced\nlocation here link -inf: node4|idle|load order route Mandatory: link node4|idle" +
			"|load " + constraints + "|idle|file top.db.node4|never VIOLATION|sh echo 3 >slow.start.link" + stepsColdStart + "|sleep 12"
	}
	const near = "colocation near inf: node4 net\n"
	runNestedCases(t, map[string]string{
		"control":       steps(near),
		"order control": steps("order after Mandatory: dbs:start net:start"),
		"direct":        steps("order after Mandatory: dbs:start node4:start"),
		"ordered":       steps(near + "order after Mandatory: dbs:start net:start"),
		"promoted":      steps(near + "order after Mandatory: dbs:promote net:start"),
	})
}

// This test checks that a resource is recovered if its monitor fails while a reload is waiting in the executor's
// queue.
func TestFailureIsRecoveredWhileReloadIsQueued(t *testing.T) {
	// The failure has to last, because the reload cancels the running monitor and discards its result.
	const slow = "PLAIN; write slow-monitor &; pause 2 &; remove state-db-node3 &;"
	runSizedScenarios(t, map[string]string{
		"control": slow + "pause 6; want 1 stop",
		"queued":  slow + "SET size -v 2; pause 6; crm_mon -1f; want 1 stop",
	})
}

// This test checks that a second instance is not promoted if a probe cannot determine the role of an instance. A
// parameter changes during maintenance. The probe therefore runs the agent a second time with the earlier
// parameters, and that run fails.
func TestFailedRoleCheckCausesNoSecondPromotion(t *testing.T) {
	t.Parallel()
	const cluster, resume = "MAINTENANCE true; SET address -v B; write broken; REFRESH -N node3;", "SWITCH; MAINTENANCE false"
	for title, steps := range map[string]string{
		"control":      cluster + resume,
		"cleanup":      cluster + "crm_resource --cleanup -r db; pause 1;" + resume,
		"node control": "crm node maintenance node3; SET address -v B; REFRESH -N node3; pause 2",
		"node":         "crm node maintenance node3; SET address -v B; write broken; REFRESH -N node3; pause 2",
		"node restart": "crm node maintenance node3; SET address -v B; write broken; restart 3; pause 2",
		"node plain":   "crm node maintenance node3; write broken; restart 3; pause 2",
	} {
		t.Run(title, func(t *testing.T) {
			run := sizedRunner(t, "\ncode=", "\n[ $action$OCF_RESKEY_address = probe ] && [ -e broken ] && exit 1\ncode=")
			run("CLONE;" + steps + "; crm_mon -1; want 0 twice")
		})
	}
}
