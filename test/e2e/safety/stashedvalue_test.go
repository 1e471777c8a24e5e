// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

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
	c.write("shell", 0o755, strings.ReplaceAll(secretShell, "@DIR@", c.dir))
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

// This test checks that "cibsecret stash" does not undo a concurrent change. One administrator changes a password
// while a second administrator is stashing that password. The new password must stay in effect. In the control
// case, the password is changed before it is stashed.
func TestStashingASecretKeepsConcurrentChange(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithPassword(t)
		if !faulty {
			c.run(2, changePassword)
		}
		c.write("slow-shell", 0o644, "")
		wait := c.beginStash(1)
		if faulty {
			c.run(2, changePassword)
		}
		c.inNamespace("rm", c.path("slow-shell"))
		wait()
		c.wantNewPassword()
	})
}

// This test checks that "cibsecret stash" does not bring back an old password from an outdated CIB. The password
// is changed while node3 is stopped, and the whole cluster is then restarted. An administrator stashes the
// password on node3 before any other node runs cibd. The new password must stay in effect. In the control case,
// node3 receives the change before it stops.
func TestStashingASecretIgnoresOutdatedCIB(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithPassword(t)
		if faulty {
			c.stop(3)
		}
		c.run(1, changePassword)
		if !faulty {
			c.stop(3)
		}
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
	})
}
