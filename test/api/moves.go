// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
)

var movedTo = regexp.MustCompile(`(?m)^// Deprecated: This package has moved to \[(.+)\]\.$`)

// findMoves returns the former import path of each package that has moved as a whole. Such a package leaves a
// forwarder, which is a package with the single file deprecated.go. The forwarder's comment names the new path.
//
// The apidiff library treats types of different packages as different, even if one is an alias of the other. The
// checker therefore compares a moved package under its former path, and checks the forwarder with notForwarded.
func findMoves(listed []listedPackage) (map[string]string, error) {
	formerPaths := map[string]string{}
	for _, p := range listed {
		if p.DepOnly || !slices.Equal(p.GoFiles, []string{"deprecated.go"}) {
			continue
		}
		text, err := os.ReadFile(filepath.Join(p.Dir, p.GoFiles[0]))
		if err != nil {
			return nil, err
		}
		if m := movedTo.FindSubmatch(text); m != nil {
			formerPaths[string(m[1])] = p.ImportPath
		}
	}
	return formerPaths, nil
}

// notForwarded reports each released name that the forwarder does not declare exactly as the moved package does.
func notForwarded(released, moved, forwarder *types.Package) []string {
	var changes []string
	for _, name := range released.Scope().Names() {
		if released.Scope().Lookup(name).Exported() && !isSame(moved.Scope().Lookup(name), forwarder.Scope().Lookup(name)) {
			changes = append(changes, name+": not forwarded to the moved package")
		}
	}
	return changes
}

func isSame(a, b types.Object) bool {
	if a == nil || reflect.TypeOf(a) != reflect.TypeOf(b) || !types.Identical(a.Type(), b.Type()) {
		return false
	}
	first, isConst := a.(*types.Const)
	second, _ := b.(*types.Const)
	return !isConst || first.Val().ExactString() == second.Val().ExactString()
}
