// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peer

import "time"

// Says takes in which run of the node's controller speaks, "" where it does not say.
//
// Deprecated: The controller keeps the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Says(boot string) {
	if boot == "" {
		return
	}
	n.says = boot
	if !n.Doubted {
		n.Boot = boot
	}
}

// Began takes in when a run of the node's controller began.
//
// Deprecated: The controller keeps the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Began(boot string, at time.Duration) {
	if n.first == "" {
		n.first, n.began = boot, at
	}
}

// Joined takes in that the controller that speaks has joined.
//
// Deprecated: The controller keeps the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Joined() {
	if n.Doubted {
		n.Reborn = n.Boot != n.says
	}
	n.Boot, n.Doubted = n.says, false
}

// Born is when the node came back into the ring after it had booted, as far as is
// known: with another controller, or with one that has not joined yet. Of a node that
// was never seen before, the age of its controller tells. It is 0 where nothing says so.
//
// Deprecated: The controller keeps the lifecycle of nodes internally and no longer calls this method.
func (n *Node) Born() time.Duration {
	switch {
	case !n.Online():
	case n.Doubted || n.Reborn:
		return n.Entered
	case n.says != "" && n.says == n.first:
		return n.began
	}
	return 0
}
