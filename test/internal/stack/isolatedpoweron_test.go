// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a partition without quorum does not switch a node's power back on while the majority is fencing
// that node. Node3 has two power supplies and is cut off from the network. During the fencing, an administrator on
// node3 runs stonith_admin --unfence to switch node3's outlets on. The control case omits that command.
func TestMinorityCannotRestorePowerDuringFencing(t *testing.T) {
	const command = "\nunfence node=node3 via=node3 on=fence after=2s"
	v := variant{text: `cluster nodes=3 no-quorum-policy=freeze
device kind=strips time=5s
resource name=web prefer=node3
partition node=node3 for=120s` + command}
	keepsGuarantees(t, v.without(command), v, nil)
}

// This test checks that a power-on command from before a network split does not undo the
// fencing that follows the split. An administrator runs stonith_admin --unfence on node3 while
// the cluster is healthy, and node3 is cut off while the command is still running. The cluster
// uses the default no-quorum-policy.
func TestPowerOnRequestedBeforeSplitDoesNotUndoFencing(t *testing.T) {
	const command = "\nunfence node=node3 via=node3"
	v := variant{text: `cluster nodes=3
device kind=strips time=5s
resource name=web prefer=node3 stop=60s
write` + command + `
partition node=node3 for=120s after=4500ms`}
	keepsGuarantees(t, v.without(command), v, nil)
}

// This test checks that one half of a split two-node cluster does not switch its own power
// back on while the other half is fencing it. Both halves have quorum. The power strips accept
// any number of concurrent actions. Otherwise node2's power-on command would be queued behind
// node2's delayed attempt to fence node1.
func TestTargetCannotRestoreItsOwnPowerDuringFencing(t *testing.T) {
	const command = "\nunfence node=node2 via=node2 on=fence after=500ms"
	v := variant{text: `cluster nodes=2
device kind=strips time=1500ms action-limit=-1
resource name=web prefer=node2
partition node=node2 for=120s` + command}
	keepsGuarantees(t, v.without(command), v, nil)
}
