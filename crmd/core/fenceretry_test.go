// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestPastFencingFailuresDoNotPreventRetries(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.setClusterOption("stonith-max-attempts", "3")
	works := false
	c.fenceOK = func(string) bool { return works }
	c.crash(2)
	c.runFor(time.Minute)
	c.boot(2)
	c.runFor(5 * time.Minute)
	c.crash(2)
	c.runFor(2500 * time.Millisecond)
	works = true
	c.awaitRecovery(time.Minute)
}

// This test checks that the cluster tries a repaired fence device again after fencing has failed
// stonith-max-attempts times. An administrator corrects a parameter of the device during the backoff that follows
// the last attempt.
func TestRepairedFenceDeviceIsRetriedAfterMaxAttempts(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.fenceOK = func(string) bool { return false }
	c.crash(2)
	c.waitFor("the last attempt", 20*time.Minute, func() bool { return c.countLogged("giving up on fencing") > 0 })
	c.runFor(5 * time.Second)
	c.fenceOK = func(string) bool { return true }
	c.configure("resources", deviceParameter("password", "right"))
	c.awaitRecovery(2 * time.Minute)
}
