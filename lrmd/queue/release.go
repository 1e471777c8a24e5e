// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "time"

// Release deletes the history of all resources. It remembers only the names of those that
// may still be running (see Strays in [lrmd.Snapshot]). The caller must then rewrite the
// journal, because a [Change] cannot record these names.
func (c *Core) Release(now time.Duration) []Output {
	c.strays = c.Left().Strays
	return c.Forget(now, "")
}
