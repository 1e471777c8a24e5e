// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
)

// A module holds the type-checked packages of one version of the project.
type module struct {
	path     string
	packages map[string]*types.Package // by import path, without commands and dependencies
	// A package that has moved is listed in packages under its former path. The package that remains at that path is
	// listed here.
	forwarders map[string]*types.Package
}

// A listedPackage is the part of the output of "go list" that loadModule needs.
type listedPackage struct {
	ImportPath string
	Name       string
	Dir        string
	GoFiles    []string
	ImportMap  map[string]string
	DepOnly    bool
}

// loadModule type-checks the declarations of the module in dir and of its dependencies. It reads source files and
// skips function bodies, which takes seconds. The usual loader reads the compiler's export data, so it would have to
// compile the whole release first.
func loadModule(ctx context.Context, dir string) (*module, error) {
	path, err := output(ctx, dir, "go", "list", "-m")
	if err != nil {
		return nil, err
	}
	list, err := output(ctx, dir, "go", "list", "-deps", "-json=ImportPath,Name,Dir,GoFiles,ImportMap,DepOnly", "./...")
	if err != nil {
		return nil, err
	}
	listed, err := decodePackages(list)
	if err != nil {
		return nil, err
	}
	formerPaths, err := findMoves(listed)
	if err != nil {
		return nil, err
	}
	m := &module{path: strings.TrimSpace(string(path)), packages: map[string]*types.Package{}, forwarders: map[string]*types.Package{}}
	fset := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	// The go command lists each package after its dependencies, so a moved package precedes its forwarder.
	for _, p := range listed {
		path := cmp.Or(formerPaths[p.ImportPath], p.ImportPath)
		pkg, err := typeCheck(fset, path, p, checked)
		if err != nil {
			return nil, fmt.Errorf("package %s does not compile: %w", p.ImportPath, err)
		}
		checked[p.ImportPath] = pkg
		switch {
		case m.packages[path] != nil:
			m.forwarders[path] = pkg
		case !p.DepOnly:
			m.packages[path] = pkg
		}
	}
	return m, nil
}

// decodePackages returns the importable packages in the output of "go list".
func decodePackages(list []byte) ([]listedPackage, error) {
	var listed []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(list)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("reading the output of go list: %w", err)
		}
		if p.Name != "main" && p.ImportPath != "unsafe" && len(p.GoFiles) > 0 {
			listed = append(listed, p)
		}
	}
	return listed, nil
}

func typeCheck(fset *token.FileSet, path string, p listedPackage, checked map[string]*types.Package) (*types.Package, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	config := types.Config{IgnoreFuncBodies: true, Importer: importer{renamed: p.ImportMap, checked: checked}}
	return config.Check(path, fset, files, nil)
}

// An importer resolves the imports of one package to packages that have been checked already.
type importer struct {
	renamed map[string]string // the paths of the standard library's vendored packages
	checked map[string]*types.Package
}

func (i importer) Import(path string) (*types.Package, error) {
	if vendored, ok := i.renamed[path]; ok {
		path = vendored
	}
	if pkg := i.checked[path]; pkg != nil {
		return pkg, nil
	}
	return nil, fmt.Errorf("go list did not report the package %s", path)
}

// isInternal reports whether the go command forbids other modules to import a package.
func isInternal(path string) bool {
	return slices.Contains(strings.Split(path, "/"), "internal")
}
