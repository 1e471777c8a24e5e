// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// Vanished reports whether this controller has seen the node's last controller disappear, and the node
// is not known to have been stopped or fenced since. Such a node may still run resources.
func (r *Record) Vanished() bool {
	return r.goneAt > 0 && !r.hasController() && !r.ExpectedDown() && !r.Is(Stopping)
}
