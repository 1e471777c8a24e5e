// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a remote node is attached again when it returns before it could be fenced. Its daemon dies just
// after the connection has moved, while the first monitor is still running. In the control, the daemon dies later.
func TestRemoteNodeLostBeforeFirstMonitorIsAttachedAgain(t *testing.T) {
	const text = `cluster
remote
resource name=web prefer=node1
break-device
shutdown node=host:far,far
kill node=far daemon=lrmd on=stop`
	keepsGuarantees(t, variant{text: strings.Replace(text, "on=stop", "on=start after=1s", 1)}, variant{text: text}, nil)
}

// This test checks that a resource that has migrated into a disconnected guest is found after the status section is lost.
// The guest's executor still holds the result of an earlier stop. The guest's host leaves in maintenance during the
// migration, and all other stacks stop too. In the control, the host stays managed.
func TestArrivalInGuestIsFoundAfterLossOfStatus(t *testing.T) {
	const maintenance = "\nunmanage node=spare:vm after=1s for=400s"
	v := variant{text: `cluster
resource name=vm kind=vm prefer=node2 migrate_to=150s
resource name=box guest=inner
shutdown node=dc
standby node=host:vm for=3s
cold-start orderly=yes` + maintenance}
	keepsGuarantees(t, v.without(maintenance), v, nil)
}
