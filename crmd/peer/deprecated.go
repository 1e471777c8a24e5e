// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer

import "time"

// Says records the boot ID that the node's controller reported. An empty ID is ignored.
//
// Deprecated: The controller tracks the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Says(boot string) {
	if boot == "" {
		return
	}
	n.reportedBoot = boot
	if !n.Doubted {
		n.Boot = boot
	}
}

// Began records the start time of the node's controller with the given boot ID.
//
// Deprecated: The controller tracks the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Began(boot string, at time.Duration) {
	if n.first == "" {
		n.first, n.firstBootTime = boot, at
	}
}

// Joined records that the node's controller has joined the cluster. The boot ID that the controller reported most
// recently becomes the node's current boot ID.
//
// Deprecated: The controller tracks the lifecycle of nodes internally and no longer calls
// this method.
func (n *Node) Joined() {
	if n.Doubted {
		n.Reborn = n.Boot != n.reportedBoot
	}
	n.Boot, n.Doubted = n.reportedBoot, false
}

// Born estimates when the node rebooted. If the node has reentered the ring, and its
// controller is a new process or has not joined yet, Born returns the time of the reentry.
// Otherwise, if the node still runs the first controller that was seen there, Born returns
// that controller's start time. In all other cases it returns 0.
//
// Deprecated: The controller tracks the lifecycle of nodes internally and no longer calls this
// method.
func (n *Node) Born() time.Duration {
	switch {
	case !n.Online():
	case n.Doubted || n.Reborn:
		return n.Entered
	case n.reportedBoot != "" && n.reportedBoot == n.first:
		return n.firstBootTime
	}
	return 0
}
