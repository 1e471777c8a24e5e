// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"context"
	"errors"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// Sync waits until the copy of the CIB that a store reads has every acknowledged write. A query
// alone may return an outdated copy, for example while the cluster starts. A command must therefore
// call Sync before a query from which it computes a change. If it concludes that none is needed, it
// must also call [Confirm].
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

// Confirm sends a configuration write that changes nothing. A command calls it before it reports
// success without having written anything. The state that the command has found may have been written
// without quorum, and only an acknowledged write protects it in a merge. [Sync] cannot do that,
// because merely reading an outdated CIB would then make it outrank the other nodes' writes.
func Confirm(ctx context.Context, store cib.Store, client string) error {
	return sendPatch(ctx, store, client, emptyPatch())
}

// editTries limits how often [Edit] starts over because of concurrent changes.
const editTries = 20

// Edit lets a callback change the configuration in a copy of the latest CIB, and writes the
// difference, even if there is none (see [Confirm]). If another client changes the configuration
// first, Edit starts over, so that it never overwrites that change. It returns the callback's error
// as it is.
func Edit(ctx context.Context, store cib.Store, client string, edit func(root *etree.Element) error) error {
	for try := 1; ; try++ {
		root, err := readWithVersion(ctx, store, client)
		if err != nil {
			return err
		}
		next := document.Clone(root)
		if err := edit(next); err != nil {
			return err
		}
		diff := patch.Make(root, next)
		if diff == nil {
			diff = emptyPatch()
		}
		patch.IgnoreStatusVersion(diff, root)
		err = sendPatch(ctx, store, client, diff)
		if refusal, ok := errors.AsType[*cib.Error](err); !ok || refusal.Code != cib.CodeOld || try == editTries {
			return err
		}
	}
}

// readWithVersion is like [ReadLatest], but the document has its version numbers even if ACLs hide
// the attributes of its root.
func readWithVersion(ctx context.Context, store cib.Store, client string) (*etree.Element, error) {
	if err := Sync(ctx, store, client); err != nil {
		return nil, err
	}
	res, err := store.Do(ctx, cib.Request{Op: cib.OpQuery})
	if err != nil {
		return nil, err
	}
	root, err := document.Parse(res.Output)
	if err != nil {
		return nil, err
	}
	document.SetVersions(root, res.Version.AdminEpoch, res.Version.Epoch, res.Version.NumUpdates)
	return root, nil
}

func emptyPatch() *etree.Element { return document.New("diff", "format", "2") }

func sendPatch(ctx context.Context, store cib.Store, client string, diff *etree.Element) error {
	_, err := store.Do(ctx, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), Client: client})
	return err
}
