// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fence runs fence agents. A fence agent is a program named fence_* that reads
// key=value lines from standard input and cuts off a node's power or storage. Any other
// name, such as external/ipmi, refers to a cluster-glue plugin, which is run through the
// stonith program.
//
// [Class.Call] runs one action on a device. [fenceparam.ParseOptions] parses the pcmk_* parameters. The methods of [fenceparam.Options]
// determine which nodes a device can fence, the device's name for each node, and the timeouts and retries. The
// controller, not this package, chooses the device, the delay and the node that runs the agent.
//
// [Class.Run] implements the actions of a STONITH resource. Start and monitor check that
// the device responds, stop does not contact the device, and a probe reports whether the
// resource was started on this node.
package fence
