// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

// Vanished reports whether the node's controller has disappeared and the node may still run resources. It returns
// false if this controller did not see the controller disappear, or if the node is known to be stopped or fenced.
func (r *Record) Vanished() bool {
	return r.goneAt > 0 && !r.hasController() && !r.ExpectedDown() && !r.Is(Stopping)
}
