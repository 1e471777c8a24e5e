// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that the cluster repeats a demotion that returns "not running", even if the executor has
// crashed during that demotion.
//
// The promote action on node3 restarts the service in a background process, and fails before the service is back.
// The cluster then demotes the instance, and the demote action returns "not running". Meanwhile, the background
// process brings the service up in the promoted role. The promoted role depends on a disk resource, which must not
// stop while the instance is promoted. In the control case, the executor does not crash.
func TestDemotionThatReturnsNotRunningIsRepeatedDespiteExecutorCrash(t *testing.T) {
	for _, fault := range []string{"nothing", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("hook-promote-node3", 0o644, "rm active-node3\n"+
				"(until [ -e resume ]; do sleep 0.1; done; touch active-node3 promoted-node3) &\nexit 1")
			c.write("hook-demote-node3", 0o644, "[ -e active-node3 ] || { sleep 4; touch resume; sleep 0.3; exit 7; }")
			c.write("hook-stop-node3", 0o644, "sleep 5")
			c.addDiskBelowPromotedRole(hookedClone)
			c.setPromotionScore(3, "100")
			c.setPromotionScore(1, "10")
			c.awaitCreation("ran-demote-node3")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.awaitCreation("promoted-node1")
			if c.hasFile("broken") {
				t.Errorf("the disk was stopped under the promoted instance:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that the failure of a demotion is not lost if the executor crashes during the demotion. The demote
// action removes the service's state file, and then fails with "not installed". Without that file, a second demote
// action would return "not running". That second result must not replace the original failure.
func TestDemotionFailureSurvivesExecutorCrash(t *testing.T) {
	c := newHookedCluster(t, "")
	c.setPromotionScore(3, "100")
	c.setPromotionScore(1, "10")
	c.addDiskBelowPromotedRole(hookedClone)
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	c.write("hook-demote-node3", 0o644, "rm active-node3; sleep 4; exit 5")
	c.write("hook-stop-node3", 0o644, "sleep 5")
	c.setPromotionScore(1, "1000")
	c.awaitCreation("ran-demote-node3")
	handoverFaults["crash"](c)
	c.awaitCreation("promoted-node1")
	if c.hasFile("broken") {
		t.Errorf("the disk was stopped under the promoted instance:\n%s", c.run(1, "crm_mon -1"))
	}
}

// addDiskBelowPromotedRole configures the given promotable clone, and a resource "disk" that is a prerequisite of
// the promoted role. If the disk is stopped on a node whose clone instance is still promoted, the disk's agent
// creates the file "broken".
func (c *cluster) addDiskBelowPromotedRole(clone string) {
	c.write("ocf/test/disk", 0o755, `#!/bin/sh
cd `+c.dir+`
node=${QUORATE_ROOT##*/}
case $1 in
meta-data) echo '<resource-agent name="disk"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch mounted-$node ;;
stop) sleep 1; echo "disk-stop $node" >>actions.log; [ ! -e promoted-$node ] || touch broken; rm -f mounted-$node ;;
monitor) [ -e mounted-$node ] || exit 7 ;;
esac
`)
	c.loadConfig(1, clone+"\nprimitive disk ocf:test:disk\n"+
		"colocation with inf: disk db:Promoted\norder first Mandatory: disk:start db:promote")
	c.awaitIdle(1)
}
