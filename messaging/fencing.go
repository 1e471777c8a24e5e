// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messaging

// FencingKey is the cmap key with which the controller tells its messaging daemon whether the cluster fences a lost
// node before it recovers that node's resources. The daemon forgets the value when it restarts.
const FencingKey = "runtime.fencing"

// The values of [FencingKey].
const (
	// FencingAll is the default. Every recovery waits for fencing.
	FencingAll = "all"
	// FencingSome means that some resources are recovered without fencing. A closed port is then no evidence, because a
	// firewall can imitate it.
	FencingSome = "some"
	// FencingNone means that fencing is disabled. A closed port is no evidence, and the quorum lease is on.
	FencingNone = "none"
)
