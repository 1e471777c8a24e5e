// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/patchset"
)

// toNativePatchset converts a patchset written by our crm_diff or by Pacemaker's into the format
// that the CIB accepts. It returns nil if there is nothing to change.
func toNativePatchset(ctx context.Context, store cib.Store, data []byte) ([]byte, error) {
	diff, err := document.Parse(data)
	if err != nil || diff.Tag != "diff" || document.Get(diff, "format") != "2" {
		return data, nil //nolint:nilerr // let the CIB report what is wrong with the patchset
	}
	if !onlyChangesNodeStates(diff) { // Sync fails if a disk is full, and changes to node states must still work then
		if err := cibsource.Sync(ctx, store, "cibadmin"); err != nil {
			return nil, err
		}
	}
	root, err := cibsource.Read(ctx, store)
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
		return nil, cibsource.Confirm(ctx, store, "cibadmin")
	}
	return document.Compact(own), nil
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
