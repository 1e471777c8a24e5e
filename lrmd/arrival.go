// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "context"

// A MigrationTarget is an [Executor] that can be told about an incoming live migration. On the target node, the first
// operation of a migration is migrate_from. Without advance notice, the executor would report the resource as stopped
// until migrate_from runs.
type MigrationTarget interface {
	// ExpectArrival records that the resource might be active, by adding an [Instance] with an unknown agent. It does
	// nothing if the resource already has an Instance. The record lasts until a new result shows the resource's state.
	// ExpectArrival keeps the resource's earlier results. As long as those results exist, the resource is not listed in
	// the Strays field of [Snapshot].
	ExpectArrival(ctx context.Context, resource string) error
}

// ExpectArrival passes the resource to an executor that is a [MigrationTarget]. It does nothing for any other executor.
func ExpectArrival(ctx context.Context, e Executor, resource string) error {
	if t, ok := e.(MigrationTarget); ok {
		return t.ExpectArrival(ctx, resource)
	}
	return nil
}
