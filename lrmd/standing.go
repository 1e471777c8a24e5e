// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

// A Standing is what the controller says of its node to whatever watches the SBD disks there.
type Standing struct {
	// Sound says that the node has quorum right now, and that nobody is fencing it.
	Sound bool
	// Left says that the node has left the cluster in good order.
	Left bool
}
