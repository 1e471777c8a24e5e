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

// restartWithSlowStart runs a service on node3 and its prerequisite on node1. It restarts the stack of node3, and
// returns while the service is starting there again. That start runs the given shell commands first.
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

// checkPrerequisiteOutlastsLostService cuts node3 off, and disables the prerequisite while the fence device is working.
// The prerequisite must keep running until node3 is off.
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

// This test checks that a prerequisite keeps running until a lost node has been fenced, if that node was starting a
// dependent service. Node3 has just returned from a clean shutdown, and is cut off during the start. While the fence
// device is working, an administrator stops the prerequisite. The control differs only in shutdown-lock=false.
func TestPrerequisiteWaitsForFencingOfNodeWithShutdownLock(t *testing.T) {
	withControl(t, func(t *testing.T, locks bool) {
		c := restartWithSlowStart(t, locks, "op start timeout=120s", "touch active-node3; "+awaitResume)
		checkPrerequisiteOutlastsLostService(c)
	})
}

// This test checks that on-fail=fence applies to a slow start on a node that has returned from a clean shutdown, if
// the DC plans again during that start. The control differs only in shutdown-lock=false.
func TestFailedStartFencesNodeWithShutdownLock(t *testing.T) {
	withControl(t, func(t *testing.T, locks bool) {
		c := restartWithSlowStart(t, locks, "op start timeout=120s on-fail=fence", "sleep 6; exit 1")
		c.run(1, "crm_attribute -N node2 -n rack -v 7")
		defer c.logStatusAtEnd(1)
		lab.Until(t, 20*time.Second, "node3 is fenced", c.fileContains("fencing.log", "fenced"))
	})
}

// This test checks that a service is not started twice if its node leaves in maintenance mode during a slow start.
// Node3 has just returned from a clean shutdown. While the service is starting there, an administrator begins
// maintenance, stops the stack of node3 and ends maintenance. Node3 must then be fenced before the service starts
// elsewhere. The control differs only in shutdown-lock=false.
func TestServiceDoesNotRunTwiceAfterNodeWithShutdownLockLeaves(t *testing.T) {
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

// This test checks that a prerequisite waits for the fencing of a lost node if the dependent service had finished its
// start there. It shows that the start has ended the shutdown lock.
func TestPrerequisiteWaitsForFencingAfterShutdownLockHasEnded(t *testing.T) {
	c := restartWithSlowStart(t, true, "op start timeout=120s", "touch active-node3; "+awaitResume)
	c.write("resume", 0o644, "")
	c.awaitIdle(1)
	checkPrerequisiteOutlastsLostService(c)
}
