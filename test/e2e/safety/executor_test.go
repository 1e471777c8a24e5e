// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// startAsDC starts node1 before the others, which makes it the DC.
func (c *cluster) startAsDC(apart string) {
	c.startWithSeparateDaemon(1, apart)
	c.pause(2 * time.Second)
}

func TestRefreshedResourceStopsWhenMessagingDaemonExits(t *testing.T) {
	c := newCluster(t, 3)
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "messagingd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.run(1, "crm_resource --refresh -r svc")
	c.awaitIdle(1)
	c.signal(3, "messagingd", syscall.SIGTERM)
	c.awaitService(1, 2)
}

func TestRunningResourceIsFoundWhenJournalDiskIsFull(t *testing.T) {
	c := newCluster(t, 3)
	journal := c.path("node3/run/quorate/lrmd")
	c.check(os.MkdirAll(journal, 0o700))
	c.check(syscall.Mount("tmpfs", journal, "tmpfs", 0, "size=256k"))
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	// The parameter "padding" has 4096 bytes. It enlarges the service's records in the executor's journal, so that each
	// record needs a new page in the file system.
	c.loadConfig(1, noFencing+service+" padding="+strings.Repeat("x", 4096)+
		" meta target-role=Stopped resource-stickiness=1000 op monitor interval=2s"+preferNode3)
	c.awaitIdle(1)
	if os.WriteFile(journal+"/filler", make([]byte, 1<<20), 0o600) == nil {
		t.Fatal("the file system is not full")
	}
	c.run(1, "crm_resource -r svc --meta -p target-role -v Started")
	c.awaitService(3)
	c.awaitIdle(1)
	c.check(os.Remove(journal + "/filler"))
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitIdle(1)
	c.pause(5 * time.Second)
	c.signal(3, "lrmd", syscall.SIGKILL)
	c.startDaemons(3, "lrmd")
	c.checkAtMostOneInstance(10 * time.Second)
	c.awaitService(1, 3)
}

func TestNewDCDoesNotDuplicatePendingStart(t *testing.T) {
	c := newCluster(t, 3)
	c.startAsDC("crmd")
	c.start(2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(2, 1, 3)
	c.loadConfig(2, noFencing+service+" meta target-role=Stopped op start timeout=60s"+preferNode3)
	c.awaitIdle(2)
	c.write("slow-start", 0o644, "20")
	c.signal(3, "lrmd", syscall.SIGKILL)
	c.run(2, "crm_resource -r svc --meta -p target-role -v Started")
	c.pause(500 * time.Millisecond)
	c.startDaemons(3, "lrmd")
	lab.Until(t, limit, "the start begins", c.fileContains("actions.log", "start node3"))
	c.pause(3 * time.Second)
	c.check(os.Remove(c.path("slow-start")))
	c.signal(1, "crmd", syscall.SIGKILL)
	c.run(2, "crm_standby -N node3 -v on")
	c.startDaemons(1, "crmd")
	c.checkAtMostOneInstance(25 * time.Second)
	c.awaitService(1, 2)
}

// This test checks that the service ends up on exactly one node if the target of a live migration shuts down
// during the migration.
func TestServiceRunsOnceAfterMigrationTargetShutsDown(t *testing.T) {
	c := newCluster(t, 3)
	c.start(2)
	c.pause(2 * time.Second)
	c.start(3, 1)
	c.awaitOnline(2, 1, 3)
	c.loadConfig(2, noFencing+service+" meta allow-migrate=true"+preferNode3)
	c.awaitService(3)
	c.awaitIdle(2)
	c.write("slow-migrate_to", 0o644, "10")
	c.loadConfig(2, "location home svc 100: node1")
	lab.Until(t, limit, "the migration begins", c.fileContains("actions.log", "migrate_to node3"))
	c.stop(1)
	c.awaitIdle(2)
	c.check(c.runsOn(2, 3)())
}

func TestServiceRecoversWhileDaemonOnDCIsDown(t *testing.T) {
	for _, daemon := range []string{"cibd", "lrmd", "pengined", "transitiond"} {
		t.Run(daemon, func(t *testing.T) {
			c := newCluster(t, 3)
			c.startAsDC(daemon)
			c.start(2, 3)
			c.awaitOnline(2, 1, 3)
			c.loadConfig(2, noFencing+service+" op monitor interval=1s\nlocation home svc 100: node1")
			c.awaitService(1)
			c.awaitIdle(2)
			c.signal(1, daemon, syscall.SIGTERM)
			c.check(os.Remove(c.path("active-node1")))
			c.awaitService(1, 2, 3)
		})
	}
}
