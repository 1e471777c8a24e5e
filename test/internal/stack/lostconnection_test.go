// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that the cluster reconnects to a lost remote node if the node comes back before any fencing has
// succeeded. The fence device is broken. The remote daemon dies just after the connection has moved to another cluster
// node, while the connection's first monitor is still running. In the control case, the daemon dies later.
func TestRemoteNodeReconnectsAfterFailingDuringFirstMonitor(t *testing.T) {
	const text = `cluster
remote
resource name=web prefer=node1
break-device
shutdown node=host:far,far
kill node=far daemon=lrmd on=stop`
	keepsGuarantees(t, variant{text: strings.Replace(text, "on=stop", "on=start after=1s", 1)}, variant{text: text}, nil)
}

// This test checks that the cluster finds a VM that has migrated into a disconnected guest
// node, even after the CIB's status section has been lost. The guest's executor still reports
// the VM as stopped, because of an earlier stop. During the migration, the guest's host is put
// into maintenance, and then the cluster stack stops on all nodes. In the control case, the
// host is not put into maintenance.
func TestVMInGuestIsFoundAfterStatusLoss(t *testing.T) {
	const maintenance = "\nunmanage node=spare:vm after=1s for=400s"
	v := variant{text: `cluster
resource name=vm kind=vm prefer=node2 migrate_to=150s
resource name=box guest=inner
shutdown node=dc
standby node=host:vm for=3s
cold-start orderly=yes` + maintenance}
	keepsGuarantees(t, v.without(maintenance), v, nil)
}
