// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "time"

// Release forgets all resources, but keeps those that may still be running as strays. The caller
// must rewrite the journal afterwards, because no [Change] records strays.
func (c *Core) Release(now time.Duration) []Output {
	c.strays = c.Left().Strays
	return c.Forget(now, "")
}
