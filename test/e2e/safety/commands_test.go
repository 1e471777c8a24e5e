// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file run those administrative commands whose effect depends on running daemons.

// This test checks that "crm configure delete --force" stops a running resource and then deletes it. Deleting the last
// member of a group must leave the first member running, and a clone can be deleted together with its content.
func TestForcedDeletionStopsOnlyTheDeletedResources(t *testing.T) {
	c := newCluster(t, 1)
	c.start(1)
	c.awaitOnline(1)
	c.loadConfig(1, noFencing+service+"\nprimitive web ocf:test:service params mark=web\ngroup g svc web\n"+
		"clone outer g meta target-role=Started")
	c.awaitCreation("web-node1")
	c.awaitIdle(1)
	c.run(1, "crm configure delete --force web")
	c.awaitIdle(1)
	if !c.hasFile("active-node1") || c.hasFile("web-node1") {
		t.Fatalf("only svc should run, but the configuration is\n%s", c.run(1, "crm configure show"))
	}
	c.run(1, "crm configure delete --force outer g svc")
	if left := c.run(1, "crm configure show"); strings.Contains(left, "svc") || len(c.activeNodes()) > 0 {
		t.Errorf("the service is active on %v, and the configuration is\n%s", c.activeNodes(), left)
	}
}

func TestDeletedStatusElementDoesNotDisableRecovery(t *testing.T) {
	c := clusterWithService(t)
	t.Log(c.try(1, "cibadmin --delete --force --xpath /cib/status"))
	lab.For(t, 5*time.Second, "the service stays on node3", c.runsOn(3))
	c.powerOff(3)
	c.awaitService(1, 2)
	c.check(c.fileContains("fencing.log", "node3")())
}

// This test checks the status while a rollback is waiting for quorum. The status must say that the rollback is
// postponed, not that it is impossible. The test then restores quorum to show that the rollback succeeds.
func TestStatusShowsRollbackAsPostponedWithoutQuorum(t *testing.T) {
	c := startedCluster(t, fenceDevice)
	c.stop(3)
	c.write("script.crm", 0o644, "configure\nproperty batch-limit=7\ncommit --confirm 5s\n")
	c.run(1, "crm -f "+c.path("script.crm"))
	c.stop(2)
	c.awaitOutput(1, "crm status", "once it has quorum")
	c.start(2)
	c.awaitOnline(1, 2)
	lab.Until(t, limit, "the commit is rolled back", func() error {
		if options := c.run(1, "cibadmin -Q -o crm_config"); strings.Contains(options, `name="batch-limit"`) {
			return errors.New(options)
		}
		return nil
	})
}

// secretShell is a script that cibsecret runs in place of ssh. The script blocks as long as
// the file "slow-shell" exists.
const secretShell = `#!/bin/sh
cd @DIR@
while [ -e slow-shell ]; do sleep 0.1; done
QUORATE_ROOT=@DIR@/$1 exec quorate cibsecret --receive
`

const changePassword = "crm_resource -r switch -p password -v new"

// clusterWithPassword returns a cluster with a fence device whose password is "old".
func clusterWithPassword(t *testing.T) *cluster {
	t.Helper()
	c := startedCluster(t, strings.TrimSpace(fenceDevice)+" password=old")
	c.write("shell", 0o755, strings.ReplaceAll(secretShell, "@DIR@", c.Dir))
	return c
}

// beginStash runs "cibsecret stash" for the password in the background, and returns once cibsecret has read the
// password from the CIB. The returned function waits for cibsecret to exit.
func (c *cluster) beginStash(node int) (wait func()) {
	c.t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		out, err := c.try(node, "cibsecret -e "+c.path("shell")+" stash switch password")
		c.t.Logf("cibsecret printed %q (error: %v)", out, err)
	}()
	for i := 0; i < 30 && c.fileContains(name(node)+"/var/lib/pacemaker/lrm/secrets/switch/password.sign", "\n")() != nil; i++ {
		c.pause(100 * time.Millisecond)
	}
	return func() { <-done }
}

// wantNewPassword checks the password that the fence agent would receive on node1.
func (c *cluster) wantNewPassword() {
	c.t.Helper()
	password := strings.TrimSpace(c.run(1, "crm_resource -r switch -g password"))
	if password == "lrm://" {
		password = strings.TrimSpace(c.run(1, "cibsecret get switch password"))
	}
	if password != "new" {
		c.t.Errorf("the password is %q, want the acknowledged value \"new\"", password)
	}
}

// This test checks that "cibsecret stash" does not undo a concurrent change. One administrator changes a password while
// a second administrator is stashing that password. The new password must stay in effect.
func TestStashingASecretKeepsConcurrentChange(t *testing.T) {
	c := clusterWithPassword(t)
	c.write("slow-shell", 0o644, "")
	wait := c.beginStash(1)
	c.run(2, changePassword)
	c.check(os.Remove(c.path("slow-shell")))
	wait()
	c.wantNewPassword()
}

// This test checks that "cibsecret stash" does not bring back an old password from an outdated CIB. The password is
// changed while node3 is stopped, and the whole cluster is then restarted. An administrator stashes the password on
// node3 before any other node runs cibd. The new password must stay in effect.
func TestStashingASecretIgnoresOutdatedCIB(t *testing.T) {
	c := clusterWithPassword(t)
	c.stop(3)
	c.run(1, changePassword)
	c.stop(2, 1)
	c.startDaemons(1, "messagingd")
	c.startDaemons(2, "messagingd")
	c.start(3)
	c.awaitOutput(3, "crm_node -q", "1")
	c.awaitOutput(3, "crm_resource -r switch -g password", "")
	wait := c.beginStash(3)
	for n := 1; n <= 2; n++ {
		c.startDaemons(n, strings.TrimPrefix(allDaemons, "messagingd,"))
	}
	wait()
	c.awaitOnline(1, 2, 3)
	c.wantNewPassword()
}
