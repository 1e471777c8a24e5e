// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

// A Standing is the controller's report on the health of its node. It is sent to the
// node's SBD disk watcher.
type Standing struct {
	// Sound is set if the node currently has quorum and is not being fenced.
	Sound bool
	// Left is set if the node has left the cluster cleanly.
	Left bool
}
