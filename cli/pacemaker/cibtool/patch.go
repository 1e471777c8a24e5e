// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cli/internal/patchset"
)

// toNativePatchset converts a patchset into the format that the CIB daemon accepts. The patchset can come from
// either Quorate's or Pacemaker's crm_diff. The function returns nil if there is nothing to change.
func toNativePatchset(ctx context.Context, store cib.Store, data []byte) ([]byte, error) {
	diff, err := document.Parse(data)
	if err != nil || diff.Tag != "diff" || document.Get(diff, "format") != "2" {
		return data, nil //nolint:nilerr // let the CIB report what is wrong with the patchset
	}
	var root *etree.Element
	// Do not use ReadLatest for a patchset that changes only node states. ReadLatest fails if the disk is full, but
	// such a patchset must still work.
	if onlyChangesNodeStates(diff) {
		root, err = cibio.Read(ctx, store)
	} else {
		root, err = cibio.ReadLatest(ctx, store, "cibadmin")
	}
	if err != nil {
		return nil, err
	}
	if code, _ := checkVersion(root, diff); code != 0 {
		return data, nil // let the CIB report the version mismatch
	}
	own, err := patchset.Native(root, diff)
	switch {
	case err != nil:
		return nil, &cib.Error{Code: cib.CodeError, Op: cib.OpApplyPatch, Msg: err.Error()}
	case own == nil && onlyChangesNodeStates(diff):
		return nil, nil
	case own == nil:
		return nil, cibio.Confirm(ctx, store, "cibadmin")
	case document.Child(own, "version") == nil && !onlyChangesNodeStates(diff) && deletesMore(own, diff):
		patch.IgnoreStatusVersion(own, root)
	case keepsEpochDespiteChange(own):
		version := document.Child(own, "version")
		version.RemoveChild(document.Child(version, "target")) // the cluster assigns the new version
	}
	return document.Compact(own), nil
}

// keepsEpochDespiteChange reports whether a patchset changes the configuration without changing epoch or admin_epoch.
// Other clients would miss the change, because they watch these version numbers.
func keepsEpochDespiteChange(diff *etree.Element) bool {
	fromAdmin, fromEpoch, _, hasSource := patch.Source(diff)
	toAdmin, toEpoch, _, hasTarget := patch.Target(diff)
	if !hasSource || !hasTarget || fromAdmin != toAdmin || fromEpoch != toEpoch {
		return false
	}
	for change := range document.Children(diff, "change") {
		if strings.HasPrefix(document.Get(change, "path"), "/cib/configuration") {
			return true
		}
	}
	return false
}

// deletesMore compares a patchset with its conversion to the native format, and reports whether the converted patchset
// has an additional deletion. The conversion adds a deletion if it expresses a change by deleting an element and
// creating it again. The conversion builds the new element from an earlier copy of the CIB. The converted patchset
// would therefore overwrite any concurrent change to that element.
func deletesMore(converted, original *etree.Element) bool {
	asked := map[string]bool{}
	for change := range document.Children(original, "change") {
		if document.Get(change, "operation") == "delete" {
			asked[document.Get(change, "path")] = true
		}
	}
	for change := range document.Children(converted, "change") {
		if document.Get(change, "operation") == "delete" && !asked[document.Get(change, "path")] {
			return true
		}
	}
	return false
}

// onlyChangesNodeStates reports whether all changes in a patchset are to node_state elements of the
// status section.
func onlyChangesNodeStates(diff *etree.Element) bool {
	for change := range document.Children(diff, "change") {
		if !strings.HasPrefix(document.Get(change, "path"), "/cib/status/node_state") {
			return false
		}
	}
	return true
}
