// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import "context"

// Release deletes the whole operation history, like Forget with an empty name.
// Snapshots list each resource that may still be active in the Strays field until the
// resource has a new result or the machine reboots.
func (e *Executor) Release(ctx context.Context) error {
	return e.runInLoop(ctx, func() { e.apply(e.core.Release(e.cfg.Clock.Now())) })
}
