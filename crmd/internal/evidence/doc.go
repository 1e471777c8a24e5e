// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package evidence looks for proof that a silent member of the ring is gone, so that the ring need not wait for its
// timeout. The proof is a fence device that reports the power off, or a crash dump that the node announces to
// fence_kdump. Evidence only ends the wait. The node is then fenced like any other lost node.
//
// The ring is stalled while a member is silent, so the survivors cannot agree on who asks a device. They divide the
// silence into turns of growing length instead, and take those turns in the order of their node IDs. A node asks each
// device at most once per turn and target, and runs one agent at a time for each address. It asks nothing while a real
// fencing may be using a device.
//
// An outlet that is off proves something only if it belongs to the node. The answer "off" therefore counts only if the
// same device, with the same parameters, has reported the node as on since the node entered the ring.
//
// The package is pure, and not safe for concurrent use.
package evidence
