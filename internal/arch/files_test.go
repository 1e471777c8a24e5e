// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// oneWayPackages lists the packages whose files must not call each other mutually: if a.go calls
// into b.go, then b.go may not call into a.go. This rule makes it easy to see which files
// a change can affect.
var oneWayPackages = []string{"crmd/core", "crmd/dc", "crmd/local", "crmd/calls"}

func TestNoTwoFilesCallEachOther(t *testing.T) {
	for _, dir := range oneWayPackages {
		calls := callsBetweenFiles(t, filepath.Join(root, dir))
		if len(calls) == 0 {
			t.Errorf("%s: found no calls between files, so the test checks nothing", dir)
		}
		for _, pair := range slices.SortedFunc(keysOf(calls), comparePairs) {
			if back, both := calls[[2]string{pair[1], pair[0]}]; both && pair[0] < pair[1] {
				t.Errorf("%s: %s calls %v in %s, which calls back %v", dir, pair[0], calls[pair], pair[1], back)
			}
		}
	}
}

func keysOf(m map[[2]string][]string) func(yield func([2]string) bool) {
	return func(yield func([2]string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

func comparePairs(a, b [2]string) int { return slices.Compare(a[:], b[:]) }

// callsBetweenFiles finds the calls from one file of a package to another. The result maps {calling
// file, called file} to the names of the called functions. Calls are matched by name only, so a
// method name that several types share is ignored.
func callsBetweenFiles(t *testing.T, dir string) map[[2]string][]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("%s: %v", dir, err)
	}
	files := map[string]*ast.File{}
	home := map[string]string{}
	for _, path := range paths {
		name := filepath.Base(path)
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = f
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok {
				if _, twice := home[fn.Name.Name]; twice {
					name = ""
				}
				home[fn.Name.Name] = name
				name = filepath.Base(path)
			}
		}
	}
	calls := map[[2]string][]string{}
	for name, f := range files {
		imports := map[string]bool{}
		for _, imp := range f.Imports {
			imports[strings.Trim(imp.Path.Value[strings.LastIndexByte(imp.Path.Value, '/')+1:], `"`)] = true
		}
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			var used string
			switch fun := call.Fun.(type) {
			case *ast.SelectorExpr:
				if id, ok := fun.X.(*ast.Ident); ok && !imports[id.Name] {
					used = fun.Sel.Name
				}
			case *ast.Ident:
				used = fun.Name
			}
			if to := home[used]; to != "" && to != name && !slices.Contains(calls[[2]string{name, to}], used) {
				calls[[2]string{name, to}] = append(calls[[2]string{name, to}], used)
			}
			return true
		})
	}
	return calls
}
