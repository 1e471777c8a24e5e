// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "context"

// A MigrationTarget is an [Executor] that can be told about an incoming live migration. The executor runs no part of a
// migration before migrate_from, so it would otherwise keep reporting the resource as stopped.
type MigrationTarget interface {
	// ExpectArrival deletes the results of a resource, and lists the resource in the Strays field of [Snapshot] until it has
	// a new result. It cancels no operation, and does nothing if the resource already counts as possibly active.
	ExpectArrival(ctx context.Context, resource string) error
}

// ExpectArrival passes the resource to an executor that is a [MigrationTarget]. It does nothing for any other executor.
func ExpectArrival(ctx context.Context, e Executor, resource string) error {
	if t, ok := e.(MigrationTarget); ok {
		return t.ExpectArrival(ctx, resource)
	}
	return nil
}
