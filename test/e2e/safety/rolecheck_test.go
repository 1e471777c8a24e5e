// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// newConfiguredClone returns a cluster in maintenance mode in which node2 and node3 each run one instance of a
// clone. The clone's agent runs the shell command "check" before each action. Tests use that command to make an
// action depend on the file named by the resource parameter "config".
func newConfiguredClone(t *testing.T, meta, check string) *cluster {
	c := newHookedCluster(t, "")
	c.write("old.conf", 0o644, "")
	c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "case $1 in",
		"[ $1 = meta-data ] || "+check+"\ncase $1 in", 1))
	c.loadConfig(1, "primitive svc ocf:test:hooked params config=old.conf op monitor interval=2s timeout=5s "+
		"op monitor interval=0 timeout=5s\nclone db svc meta clone-max=2 "+meta+
		"\nlocation second db 10: node2\nlocation third db 10: node3")
	c.setPromotionScore(2, "100")
	c.awaitCreation("active-node3")
	c.awaitIdle(1)
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitIdle(1)
	return c
}

// moveConfiguration renames the clone's configuration file from old.conf to new.conf, and updates the resource
// parameter "config" to match. It then refreshes the clone and cleans up any failure.
func (c *cluster) moveConfiguration() {
	c.check(os.Rename(c.path("old.conf"), c.path("new.conf")))
	c.run(1, "crm_resource -r svc -p config -v new.conf")
	for _, command := range []string{"--refresh", "--cleanup"} {
		c.run(1, "crm_resource -r db "+command)
		c.pause(2 * time.Second)
		c.awaitIdle(1)
	}
}

// This test checks that a running clone instance is not reported as stopped, which would let the cluster exceed
// clone-max. The clone's configuration file is renamed in maintenance mode. A probe with the new file name finds
// the instance. For a promotable clone, the executor then checks the role with a second probe that uses the old
// file name, and that probe returns "not installed". The control case is a clone that is not promotable.
func TestCloneInstanceCountsAsRunningIfItsRoleCheckFails(t *testing.T) {
	for _, meta := range []string{"promotable=false", "promotable=true"} {
		t.Run(meta, func(t *testing.T) {
			c := newConfiguredClone(t, meta, "[ -e $OCF_RESKEY_config ] || exit 5")
			c.moveConfiguration()
			c.run(1, "crm_standby -N node3 -v on")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if nodes := c.activeNodes(); len(nodes) > 2 {
				t.Errorf("clone-max is 2, but the service runs on %v:\n%s", nodes, c.run(1, "crm_mon -1rf"))
			}
		})
	}
}

// This test checks that a healthy clone instance is neither stopped nor fenced after the clone's configuration
// file is renamed. The second probe, which checks the role with the old file name, fails with a generic error.
func TestNodeIsNotFencedIfRoleCheckOfHealthyCloneFails(t *testing.T) {
	for _, meta := range []string{"promotable=false", "promotable=true"} {
		t.Run(meta, func(t *testing.T) {
			c := newConfiguredClone(t, meta, "[ -e $OCF_RESKEY_config ] || exit 1")
			c.moveConfiguration()
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.pause(6 * time.Second)
			if c.fencings() > 0 || strings.Contains(c.read("actions.log"), "stop node3") {
				t.Errorf("the healthy instance was stopped; fencings: %d\n%s", c.fencings(), c.run(1, "crm_mon -1rf"))
			}
		})
	}
}

// This test checks that a running clone instance is not reported as stopped if its probe is slow. The clone's
// configuration file is renamed in maintenance mode. A probe with the new file name finds the instance, but the
// second probe, which checks the role with the old file name, returns "not running". Each run of the agent takes 1
// s or 3 s, and the probe's timeout is 5 s.
func TestCloneInstanceCountsAsRunningIfItsRoleCheckIsSlow(t *testing.T) {
	for _, seconds := range []string{"1", "3"} {
		t.Run(seconds, func(t *testing.T) {
			c := newConfiguredClone(t, "promotable=true",
				"[ $1 != monitor ] || [ -e old.conf ] || { sleep "+seconds+"; [ -e $OCF_RESKEY_config ] || exit 7; }")
			c.check(os.Rename(c.path("old.conf"), c.path("new.conf")))
			c.run(1, "crm_resource -r svc -p config -v new.conf")
			c.run(1, "crm_resource -r db --refresh")
			c.pause(10 * time.Second)
			c.run(1, "crm_standby -N node3 -v on")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if nodes := c.activeNodes(); len(nodes) > 2 {
				t.Errorf("clone-max is 2, but the service runs on %v:\n%s", nodes, c.run(1, "crm_mon -1rf"))
			}
		})
	}
}

// This test checks that the clone instance on node2 keeps running after the clone's configuration file is renamed.
// A second probe, which checks the role with the old file name, returns the fatal error "not configured". The
// current parameters are valid, so that error is not a reason to stop the clone.
func TestFatalErrorInSecondProbeDoesNotStopClone(t *testing.T) {
	for _, meta := range []string{"promotable=false", "promotable=true"} {
		t.Run(meta, func(t *testing.T) {
			c := newConfiguredClone(t, meta, "[ $1 = stop ] || [ -e $OCF_RESKEY_config ] || exit 6")
			c.moveConfiguration()
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.pause(6 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node2") {
				t.Errorf("node2 was stopped, and the service runs on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1rf"))
			}
		})
	}
}

// This test checks that a running clone instance is not reported as stopped if the agent that started it has been
// removed. In maintenance mode, the resource is changed to use a copy of its agent under a new name, and the old
// agent is deleted. The control case keeps the old agent.
func TestRemovedAgentDoesNotHideRunningInstance(t *testing.T) {
	for _, old := range []string{"kept", "removed"} {
		t.Run(old, func(t *testing.T) {
			c := newConfiguredClone(t, "promotable=true", "true")
			c.write("ocf/test/renamed", 0o755, c.read("ocf/test/hooked"))
			c.loadConfig(1, "primitive svc ocf:test:renamed params config=old.conf op monitor interval=2s")
			if old == "removed" {
				c.check(os.Remove(c.path("ocf/test/hooked")))
			}
			for _, command := range []string{"--refresh", "--cleanup"} {
				c.run(1, "crm_resource -r db "+command)
				c.pause(2 * time.Second)
			}
			c.run(1, "crm_standby -N node3 -v on")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if nodes := c.activeNodes(); len(nodes) > 2 {
				t.Errorf("clone-max is 2, but the service runs on %v:\n%s", nodes, c.run(1, "crm_mon -1rf"))
			}
		})
	}
}

// This test checks that node3 is not promoted while node2 is still promoted. Node2 was promoted with the old value
// of a parameter, which is then changed in maintenance mode. A probe with the new value reports the instance on
// node2 as unpromoted, failed or stopped, depending on the test case.
func TestFailedProbeWithNewParameterKeepsPromotedRole(t *testing.T) {
	for _, code := range []string{"0", "1", "7"} {
		t.Run(code, func(t *testing.T) {
			c := newConfiguredClone(t, "promotable=true",
				"[ $1-$OCF_RESKEY_config != monitor-new.conf ] || [ $node != node2 ] || [ ! -e promoted-node2 ] || exit "+code)
			c.write("hook-stop-node2", 0o644, "sleep 3")
			c.write("hook-promote-node3", 0o644, "[ ! -e promoted-node2 ] || touch twice")
			c.moveConfiguration()
			c.setPromotionScore(3, "1000")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitCreation("promoted-node3")
			if c.hasFile("twice") {
				t.Error("two nodes were promoted")
			}
		})
	}
}

// This test checks that node3 is not promoted while node2 is still promoted, even if no probe can determine the
// role of node2. After a parameter change, a probe with the new value reports node2 as unpromoted. Only a probe
// with the old value could show the promoted role, but that probe fails with the exit code of the test case. Exit
// code 1 is the control case.
func TestUnknownRolePreventsSecondPromotion(t *testing.T) {
	for _, code := range []string{"1", "2", "5"} {
		t.Run(code, func(t *testing.T) {
			c := newConfiguredClone(t, "promotable=true", "[ $1-$node != monitor-node2 ] || [ -e old.conf ] || "+
				"[ ! -e promoted-node2 ] || { [ -e $OCF_RESKEY_config ] || exit "+code+"; exit 0; }")
			c.write("hook-promote-node3", 0o644, "[ ! -e promoted-node2 ] || touch twice")
			c.moveConfiguration()
			c.setPromotionScore(3, "1000")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitCreation("promoted-node3")
			if c.hasFile("twice") {
				t.Error("two nodes were promoted")
			}
		})
	}
}
