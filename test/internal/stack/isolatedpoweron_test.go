// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that a partition without quorum does not switch an outlet on while the majority is fencing the
// outlet's node. Node3 has two power supplies and is isolated. The administrator runs stonith_admin --unfence on
// node3 to switch its outlets on. The control omits that command.
func TestPowerOnInMinorityDoesNotUndoFencingLevel(t *testing.T) {
	const command = "\nunfence node=node3 via=node3 on=fence after=2s"
	v := variant{text: `cluster nodes=3 no-quorum-policy=freeze
device kind=strips time=5s
resource name=web prefer=node3
partition node=node3 for=120s` + command}
	keepsGuarantees(t, v.without(command), v, nil)
}

// This test is like the previous one, but the administrator runs the command in a healthy cluster with the default
// quorum policy. The network splits while the command is running.
func TestPowerOnBeforeSplitDoesNotUndoFencingLevel(t *testing.T) {
	const command = "\nunfence node=node3 via=node3"
	v := variant{text: `cluster nodes=3
device kind=strips time=5s
resource name=web prefer=node3 stop=60s
write` + command + `
partition node=node3 for=120s after=4500ms`}
	keepsGuarantees(t, v.without(command), v, nil)
}

// This test checks the same in a cluster of two nodes, in which both partitions have quorum. The strips have no action
// limit, because node2 would otherwise queue the command behind its own delayed fencing of node1.
func TestPowerOnInOtherHalfDoesNotUndoFencingLevel(t *testing.T) {
	const command = "\nunfence node=node2 via=node2 on=fence after=500ms"
	v := variant{text: `cluster nodes=2
device kind=strips time=1500ms action-limit=-1
resource name=web prefer=node2
partition node=node2 for=120s` + command}
	keepsGuarantees(t, v.without(command), v, nil)
}
