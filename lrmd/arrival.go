// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lrmd

import "context"

// A MigrationTarget is an [Executor] that can be told about an incoming live migration. The executor runs no part of a
// migration before migrate_from, so it would otherwise keep reporting the resource as stopped.
type MigrationTarget interface {
	// ExpectArrival records the resource as an [Instance] with an unknown agent, unless it already has a record. The record lasts
	// until a new result shows the resource's state. The old results are kept, so the resource is a stray only after they are deleted.
	ExpectArrival(ctx context.Context, resource string) error
}

// ExpectArrival passes the resource to an executor that is a [MigrationTarget]. It does nothing for any other executor.
func ExpectArrival(ctx context.Context, e Executor, resource string) error {
	if t, ok := e.(MigrationTarget); ok {
		return t.ExpectArrival(ctx, resource)
	}
	return nil
}
