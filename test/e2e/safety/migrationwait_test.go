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

// This test checks that a service does not run twice if it is moved during the fencing delay
// of its node. A client requests the fencing, which will cut the node off from storage. An
// administrator then moves the service, which supports live migration. In the control case,
// the migration begins before the fencing request.
func TestMoveDuringFencingDelayDoesNotDuplicateService(t *testing.T) {
	const (
		delay  = "|crm resource param disk set pcmk_delay_base 8s|idle"
		move   = "|load location away svc 500: node1|sleep 2|crm node standby node1"
		arrive = "|sleep 22|sh touch resume|sleep 25"
		// Count only the copies on node1 and node2. The source node is cut off from storage
		// before the service has stopped there, so it keeps a copy that cannot access the
		// disks.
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

// This test checks that a service is recovered after the source node of its live migration is
// lost. The cluster waits for the migration before it fences the source, and in this test that
// wait is longer than the fencing timeout.
func TestServiceIsRecoveredEvenIfMigrationOutlastsFencingTimeout(t *testing.T) {
	runLateMigrationCases(t, map[string]string{
		"member": "property stonith-timeout=3s cluster-delay=2s stonith-max-attempts=1\n" + waitingService("node3", "timeout=35s") +
			migrateToNode1 + "|isolate|sleep 12|try crm resource refresh|sleep 15|sh touch resume|sleep 30" + runsOnce,
	})
}

// This test checks that a new DC does not fence a lost remote node while a live migration from
// that node is still running. This must hold even if the new DC joined the cluster after the
// migration began. By then, the CIB shows the migration as failed, although the agent is still
// running.
func TestNewlyJoinedDCWaitsForRunningMigration(t *testing.T) {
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

// This test checks that a service does not run twice if it is migrating away from a remote
// node when that node's remote daemon dies or hangs. The daemon would normally kill the
// migrate_to action at its timeout, but can no longer do so. In the control case, the daemon
// keeps working and is only unreachable.
func TestRemoteDaemonFailureDuringMigrationDoesNotDuplicateService(t *testing.T) {
	const arrive = "|sleep 32|sh touch resume|sleep 15|copies 1 up.svc.*node[12]"
	migrating := tracedRemote + waitingService("node4", "timeout=15s") + migrateToNode1
	runLateMigrationCases(t, map[string]string{
		"control": migrating + loseRemote + arrive,
		"dies":    migrating + "|sh kill -KILL $(cat remote.pid)" + arrive,
		"hangs":   migrating + "|sh kill -STOP $(cat remote.pid)" + arrive,
	})
}
