// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "time"

// Release deletes the history of all resources. Those that may still be active become
// strays (see [lrmd.Snapshot]).
func (c *Core) Release(now time.Duration) []Output { return c.Forget(now, "") }
