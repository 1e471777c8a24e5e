// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// waitingService returns a migratable service that prefers the given node and is recovered on node2.
func waitingService(home, migrateOptions string) string {
	return "primitive svc ocf:test:traced op monitor interval=2s op migrate_to " + migrateOptions + " meta allow-migrate=true\n" +
		"location spare svc 50: node2\nlocation home svc 100: " + home + "|file up.svc." + home
}

const (
	migrateToNode1 = "|load location away svc 500: node1|event migrate_to svc|crm node standby node1"
	loseRemote     = "|drop ip daddr 127.0.0.14"
	runsOnce       = "|copies 1 up.svc.*"
)

// This test checks that nothing runs twice if a resource is moved after a client has requested the storage fencing of
// its node, while the device's delay is running. In the control case, the migration begins before the request.
func TestMigrationBeginsDuringDelayOfStorageFencing(t *testing.T) {
	const (
		delay  = "|crm resource param disk set pcmk_delay_base 8s|idle"
		move   = "|load location away svc 500: node1|sleep 2|crm node standby node1"
		arrive = "|sleep 22|sh touch resume|sleep 25"
		// The source keeps a copy without disks, because it is cut off before the service has stopped there.
		recovered = "|copies 1 up.svc.node[12]"
	)
	fence := func(node string) string {
		return "|sh QUORATE_ROOT=$PWD/node2 quorate stonith_admin --fence " + node + " >client.log 2>&1 &|sleep 1"
	}
	remote := tracedRemote + waitingService("node4", "timeout=60s") + delay
	runLateMigrationCases(t, map[string]string{
		"control": remote + migrateToNode1 + fence("node4") + arrive + runsOnce,
		"remote":  remote + fence("node4") + move + arrive + recovered,
		"member":  waitingService("node3", "timeout=60s") + delay + fence("node3") + move + arrive + recovered,
	})
}

// This test checks that a service is recovered if the wait for its migration outlasts the timeouts of the fencing.
func TestWaitForMigrationOutlastsFencingTimeout(t *testing.T) {
	runLateMigrationCases(t, map[string]string{
		"member": "property stonith-timeout=3s cluster-delay=2s stonith-max-attempts=1\n" + waitingService("node3", "timeout=35s") +
			migrateToNode1 + "|isolate|sleep 12|try crm resource refresh|sleep 15|sh touch resume|sleep 30" + runsOnce,
	})
}

// This test checks that a new DC waits for a migration from a lost remote node, even if that DC has joined after the
// migration began. The CIB then shows the migration as failed, although its agent is still running.
func TestLateJoinerAwaitsMigrationFromLostRemoteNode(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name                 string
		joinsLate, dcCrashes bool
	}{{"control without crash", true, false}, {"control with early join", false, true}, {"late join and crash", true, true}} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 2, "token: 3000")
			fill := strings.NewReplacer("@DIR@", c.dir, "@BIN@", c.bin).Replace
			key := string(lab.NewKey())
			for _, n := range []int{1, 2, 4} {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, fill(strings.Replace(diskAgent, ` on_target="1"`, "", 1)))
			}
			c.write("ocf/test/traced", 0o755, fill(strings.Replace(tracedAgent, "\nstop)\n", pausedMigration, 1)))
			c.write("events.log", 0o644, "")
			steps := func(script string) {
				for step := range strings.SplitSeq(script, "|") {
					c.runWalkStep(step)
				}
			}
			c.start(2)
			c.pause(3 * time.Second)
			c.start(1)
			steps("remote")
			c.awaitOnline(1, 2)
			defer c.logStatusAtEnd(2)
			c.loadConfig(2, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node4" meta provides=unfencing`+"\n"+
				strings.Replace(tracedRemote, "node3", "node2", 1)+
				"primitive svc ocf:test:traced op monitor interval=2s op migrate_to timeout=90s meta allow-migrate=true\n"+
				"location spare svc 50: node1\nlocation home svc 100: node4")
			steps("file up.svc.node4|idle")
			if tc.joinsLate {
				steps("stop 1|idle")
			}
			steps("load location away svc 500: node2|event migrate_to svc")
			if tc.joinsLate {
				steps("start 1")
				c.awaitOnline(1, 2)
			}
			steps("load location never svc -inf: node2" + loseRemote + "|sleep 14")
			if tc.dcCrashes {
				steps("crash 2 crmd")
			}
			steps("sleep 25")
			if strings.Contains(c.read("fencing.log"), "off node4") {
				t.Error("node4 was cut off while its migrate_to was running")
			}
			steps("sh touch resume|sleep 10")
			if files := c.matching("up.svc.*"); len(files) > 1 {
				t.Errorf("the service runs twice: %v", files)
			}
		})
	}
}

// This test checks that nothing runs twice if the daemon of a remote source fails during a migration. That daemon is
// the one that has to end the agent at its timeout. In the control case, the daemon is only unreachable.
func TestMigrationOutlivesDaemonOfRemoteSource(t *testing.T) {
	const arrive = "|sleep 32|sh touch resume|sleep 15|copies 1 up.svc.*node[12]"
	migrating := tracedRemote + waitingService("node4", "timeout=15s") + migrateToNode1
	runLateMigrationCases(t, map[string]string{
		"control": migrating + loseRemote + arrive,
		"dies":    migrating + "|sh kill -KILL $(cat remote.pid)" + arrive,
		"hangs":   migrating + "|sh kill -STOP $(cat remote.pid)" + arrive,
	})
}
