// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import "context"

// Release deletes the operation history of all resources, like [Executor.Forget] with an empty
// name. A resource that may still be active is then listed in the Strays field of [lrmd.Snapshot].
// It stays listed until it has a new result or the machine reboots.
func (e *Executor) Release(ctx context.Context) error {
	return e.runInLoop(ctx, func() {
		e.apply(e.core.Release(e.cfg.Clock.Now()))
		e.metrics.resources.forget("")
	})
}

// Disown implements [lrmd.Executor].
func (e *Executor) Disown(ctx context.Context, resource string) error {
	return e.runInLoop(ctx, func() {
		e.apply(e.core.Disown(e.cfg.Clock.Now(), resource))
		e.metrics.resources.forget(resource)
	})
}
