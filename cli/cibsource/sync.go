// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"context"

	"github.com/quorate/quorate/cib"
)

// Sync waits until the copy of the CIB that a store reads has every acknowledged write. A query
// alone may return an outdated copy, for example while the cluster starts. A command must therefore
// call Sync before a query from which it may conclude that there is nothing to change.
func Sync(ctx context.Context, store cib.Store, client string) error {
	_, err := store.Do(ctx, cib.Request{Op: cib.OpSync, Client: client})
	return err
}
