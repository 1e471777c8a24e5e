// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"context"
	"errors"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
)

// Sync waits until the copy of the CIB that a store reads has every acknowledged write. A query
// alone may return an outdated copy, for example while the cluster starts. A command must therefore
// call Sync before a query from which it computes a change, or concludes that none is needed.
func Sync(ctx context.Context, store cib.Store, client string) error {
	req := cib.Request{Op: cib.OpSync, Client: client}
	_, err := store.Do(ctx, req)
	if _, answered := errors.AsType[*cib.Error](err); answered && cib.OutcomeOf(err) == cib.OutcomeOpen {
		_, err = store.Do(ctx, req) // a request fails if the copy is replaced while it waits
	}
	if e, ok := errors.AsType[*cib.Error](err); ok && (e.What == cib.OutcomeOpen || e.What == cib.OutcomeMade) {
		// The daemon's message is about a change, and none has been made.
		return &cib.Error{Code: e.Code, Op: e.Op, What: cib.OutcomeLater, Msg: "Nothing was changed, because this node's CIB " +
			"may be outdated or could not be stored: check that cibd runs on all nodes, and see crm_mon for failing disks"}
	}
	return err
}

// ReadLatest returns the whole document, with every acknowledged write. See [Sync].
func ReadLatest(ctx context.Context, store cib.Store, client string) (*etree.Element, error) {
	if err := Sync(ctx, store, client); err != nil {
		return nil, err
	}
	return Read(ctx, store)
}
