// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// goChanges returns the incompatible changes between the Go APIs of the modules in two directories. Each change is one
// line that starts with the directory of the package.
func goChanges(ctx context.Context, releaseDir, treeDir string) ([]string, error) {
	released, err := loadModule(ctx, releaseDir)
	if err != nil {
		return nil, fmt.Errorf("loading the release: %w", err)
	}
	current, err := loadModule(ctx, treeDir)
	if err != nil {
		return nil, fmt.Errorf("loading the working tree: %w", err)
	}
	exposed := exposedTypes(released)
	var changes []string
	for _, path := range slices.Sorted(maps.Keys(released.packages)) {
		found := packageChanges(released.packages[path], current.packages[path], exposed)
		if forwarder := current.forwarders[path]; forwarder != nil {
			found = append(found, notForwarded(released.packages[path], current.packages[path], forwarder)...)
		}
		for _, change := range found {
			changes = append(changes, "."+strings.TrimPrefix(path, released.path)+": "+change)
		}
	}
	return changes, nil
}

// packageChanges returns the incompatible changes to one package. The argument current is nil if the package has been
// removed. In an internal package, only changes to the exposed types count.
func packageChanges(released, current *types.Package, exposed map[*types.TypeName]bool) []string {
	internal := isInternal(released.Path())
	if current == nil {
		if !internal {
			return []string{"package removed"}
		}
		current = types.NewPackage(released.Path(), released.Name())
	}
	var changes []string
	for _, c := range apidiff.Changes(released, current).Changes {
		typeName, _ := released.Scope().Lookup(subject(c.Message)).(*types.TypeName)
		if !c.Compatible && (!internal || exposed[typeName]) {
			changes = append(changes, exactMessage(c.Message, current))
		}
	}
	return changes
}

// exactMessage replaces a message in which apidiff has shortened the new value of a constant. The new message has a
// digest of the whole value. Otherwise an accepted change would hide all later changes to that constant.
func exactMessage(message string, current *types.Package) string {
	c, ok := current.Scope().Lookup(subject(message)).(*types.Const)
	if !ok || !strings.Contains(message, ": value changed from ") || c.Val().String() == c.Val().ExactString() {
		return message
	}
	digest := sha256.Sum256([]byte(c.Val().ExactString()))
	return fmt.Sprintf("%s: value changed to one with the digest %x", c.Name(), digest[:8])
}

// subject returns the package-level name that a message of apidiff is about. For example, it returns "T" for both
// "T.Field: removed" and "(*T).Method: removed".
func subject(message string) string {
	// A promoted method is reported as "Embedded.Method, method set of *T: removed".
	if _, outer, ok := strings.Cut(message, ", method set of "); ok {
		message = outer
	}
	message = strings.TrimLeft(message, "(*")
	if end := strings.IndexAny(message, ".:)["); end >= 0 {
		return message[:end]
	}
	return message
}
