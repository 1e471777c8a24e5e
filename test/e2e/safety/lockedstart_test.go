// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// restartWithSlowStart returns a cluster that runs a service on node3, and the service's
// prerequisite on node1. The function restarts the cluster stack on node3, and returns while
// the service is starting there again. That start action first runs the shell commands in
// startHook. The argument locks is the value of the cluster option shutdown-lock.
func restartWithSlowStart(t *testing.T, locks bool, operations, startHook string) *cluster {
	c := newCluster(t, 3, "token: 3000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	c.start(1)
	c.awaitFirstDC()
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+hookedService+operations+`
primitive base ocf:test:service params mark=base
location home svc 100: node3
location store base 100: node1
order base-first Mandatory: base svc
property shutdown-lock=`+strconv.FormatBool(locks))
	c.awaitService(3)
	c.awaitIdle(1)
	c.stop(3)
	c.awaitIdle(1)
	c.write("hook-start-node3", 0o644, startHook)
	c.start(3)
	c.awaitCreation("ran-start-node3")
	c.awaitOutput(1, "crm_mon -1 --pending", "Starting node3")
	return c
}

// checkPrerequisiteOutlastsLostService isolates node3, and disables the service's prerequisite
// while node3 is being fenced. It checks that the prerequisite keeps running until node3 is
// powered off.
func checkPrerequisiteOutlastsLostService(c *cluster) {
	c.write("hold-fencing", 0o644, "")
	c.dropPackets("ip saddr 127.0.0.13")
	c.awaitText("fencing.log", "fenced")
	c.pause(2 * time.Second)
	c.run(1, "crm_resource -r base --meta -p target-role -v Stopped")
	defer c.logStatusAtEnd(1)
	lab.For(c.t, 10*time.Second, "the prerequisite outlasts the service", func() error {
		if c.hasFile("active-node3") && !c.hasFile("base-node1") {
			return errors.New("base has stopped on node1, although svc is active on node3, which has not been fenced")
		}
		return nil
	})
	c.powerOff(3)
	c.check(os.Remove(c.path("hold-fencing")))
	c.awaitOutput(1, "crm_mon -1", "OFFLINE: [ node3 ]")
}

// This test loses a node on which a service is starting. The service's prerequisite must keep running until that node
// has been fenced. The cluster uses shutdown-lock. Node3 returns from a clean shutdown, and is isolated while it starts
// the service. While the fencing is in progress, an administrator disables the prerequisite. The control case has
// shutdown-lock=false.
func TestPrerequisiteKeepsRunningUntilNodeWithShutdownLockIsFenced(t *testing.T) {
	withControl(t, func(t *testing.T, locks bool) {
		c := restartWithSlowStart(t, locks, "op start timeout=120s", "touch active-node3; "+awaitResume)
		checkPrerequisiteOutlastsLostService(c)
	})
}

// This test checks that a failed start with on-fail=fence gets its node fenced, even if the
// node holds a shutdown lock. Node3 returns from a clean shutdown and begins a slow start. The
// scheduler runs again before that start fails. The control case has shutdown-lock=false.
func TestFailedStartFencesNodeWithShutdownLock(t *testing.T) {
	withControl(t, func(t *testing.T, locks bool) {
		c := restartWithSlowStart(t, locks, "op start timeout=120s on-fail=fence", "sleep 6; exit 1")
		c.run(1, "crm_attribute -N node2 -n rack -v 7")
		defer c.logStatusAtEnd(1)
		lab.Until(t, 20*time.Second, "node3 is fenced", c.fileContains("fencing.log", "fenced"))
	})
}

// This test checks that a service does not run twice if its node leaves in maintenance mode
// during a slow start. The cluster uses shutdown-lock, and node3 has just returned from a
// clean shutdown. While the service is starting on node3, an administrator turns maintenance
// mode on, stops the cluster stack on node3, and turns maintenance mode off. Node3 must then
// be fenced before the service starts elsewhere. The control case has shutdown-lock=false.
func TestShutdownLockDoesNotDuplicateAStartingService(t *testing.T) {
	withControl(t, func(t *testing.T, locks bool) {
		c := restartWithSlowStart(t, locks, "op start timeout=120s", "touch active-node3; sleep 15")
		c.write("hold-fencing", 0o644, "")
		defer c.logStatusAtEnd(1)
		c.run(1, "crm_attribute -n maintenance-mode -v true")
		c.stop(3)
		c.run(1, "crm_attribute -n maintenance-mode -v false")
		c.checkAtMostOneInstance(10 * time.Second)
	})
}

// This test checks that a completed start ends the shutdown lock. Node3 returns from a clean
// shutdown, starts the service, and is then lost. The service's prerequisite must keep running
// until node3 has been fenced.
func TestCompletedStartEndsTheShutdownLock(t *testing.T) {
	c := restartWithSlowStart(t, true, "op start timeout=120s", "touch active-node3; "+awaitResume)
	c.write("resume", 0o644, "")
	c.awaitIdle(1)
	checkPrerequisiteOutlastsLostService(c)
}
