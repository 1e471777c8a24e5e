// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import "context"

// Release deletes the whole operation history, like Forget, but remembers which resources
// may still be running. Snapshots list each such resource in the Strays field until the
// resource has a new result or the machine reboots.
func (e *Executor) Release(ctx context.Context) error {
	return e.runInLoop(ctx, func() {
		out := e.core.Release(e.cfg.Clock.Now())
		e.rewrite()
		e.apply(out)
	})
}
