// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibio

import (
	"context"
	"errors"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// Read returns the whole document.
func Read(ctx context.Context, store cib.Store) (*etree.Element, error) {
	res, err := store.Do(ctx, cib.Request{Op: cib.OpQuery})
	if err != nil {
		return nil, err
	}
	return document.Parse(res.Output)
}

// Sync waits until the local copy of the CIB contains every write that the cluster has acknowledged.
// Without Sync, a query may return an outdated copy, for example while the cluster starts.
//
// A command that computes a change from the CIB must call Sync before it reads the CIB. If the command
// then finds that nothing needs to change, it must also call [Confirm].
func Sync(ctx context.Context, store cib.Store, client string) error {
	req := cib.Request{Op: cib.OpSync, Client: client}
	_, err := store.Do(ctx, req)
	if _, answered := errors.AsType[*cib.Error](err); answered && cib.OutcomeOf(err) == cib.OutcomeOpen {
		_, err = store.Do(ctx, req) // retry once, because a partition merge fails any request in progress
	}
	if e, ok := errors.AsType[*cib.Error](err); ok && (e.What == cib.OutcomeOpen || e.What == cib.OutcomeMade) {
		// The daemon's error message says that a change might have been applied. Replace that message, because
		// Sync never changes anything and the message would mislead the user.
		return &cib.Error{Code: e.Code, Op: e.Op, What: cib.OutcomeLater, Msg: "Nothing was changed, because this node's CIB " +
			"may be outdated or could not be stored: check that cibd runs on all nodes, and see crm_mon for failing disks"}
	}
	return err
}

// ReadLatest returns the whole CIB, including every write that the cluster has acknowledged. See
// [Sync]. The root element always has the version numbers, even if ACLs hide them from the user, because
// a patchset needs them.
func ReadLatest(ctx context.Context, store cib.Store, client string) (*etree.Element, error) {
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

// Confirm sends an empty configuration change and waits for the cluster to acknowledge it. A command calls Confirm if
// the CIB already has the requested state. That state might have been written without quorum, in which case a partition
// merge could discard it. Once the cluster has acknowledged a later write, the state is safe.
//
// The empty write is not part of [Sync], because read-only commands call Sync too. Any write makes the local CIB
// appear newer. If Sync sent a write, a mere query could make an outdated CIB win a partition merge, and the other
// nodes' changes would be lost.
func Confirm(ctx context.Context, store cib.Store, client string) error {
	return sendPatch(ctx, store, client, emptyPatch())
}

// editTries limits how often [Edit] starts over because of concurrent changes.
const editTries = 20

// Edit changes the configuration. It passes a copy of the latest CIB to the callback, and writes the
// changes that the callback makes. It sends a write even if there are no changes; see [Confirm] for
// the reason.
//
// If another client changes the configuration in the meantime, Edit starts over instead of overwriting
// that change. An error from the callback is returned unchanged.
func Edit(ctx context.Context, store cib.Store, client string, edit func(root *etree.Element) error) error {
	for try := 1; ; try++ {
		root, err := ReadLatest(ctx, store, client)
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

func emptyPatch() *etree.Element { return document.New("diff", "format", "2") }

func sendPatch(ctx context.Context, store cib.Store, client string, diff *etree.Element) error {
	_, err := store.Do(ctx, cib.Request{Op: cib.OpApplyPatch, Data: document.Compact(diff), Client: client})
	return err
}
