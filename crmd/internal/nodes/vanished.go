// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// Vanished reports whether the node's controller has disappeared while resources might still be running on the
// node. It returns false if the local controller did not observe the disappearance, or if the node is known to be
// stopped or fenced.
func (r *Record) Vanished() bool {
	return r.goneAt > 0 && !r.hasController() && !r.ExpectedDown() && !r.Is(Stopping)
}
