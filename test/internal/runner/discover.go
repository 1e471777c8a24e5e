// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A testPackage is a package as "go list" describes it.
type testPackage struct {
	ImportPath   string
	Dir          string
	TestGoFiles  []string
	XTestGoFiles []string
	Module       struct{ Path string }
}

// relativeDir returns the package's directory relative to the module's root.
func (p *testPackage) relativeDir() string {
	if p.ImportPath == p.Module.Path {
		return "."
	}
	return strings.TrimPrefix(p.ImportPath, p.Module.Path+"/")
}

// A test is a top-level test, a fuzz test, or an example that checks its output.
type test struct {
	pkg  *testPackage
	name string
	file string // the name of its source file, or "" for an example
	// uses holds the names that the test refers to, directly or through the functions in its package's test files.
	// A name from another package has the form "package.Name".
	uses map[string]bool
}

// listPackages returns the packages of the module in the directory root.
func listPackages(ctx context.Context, goCommand, root string) ([]*testPackage, error) {
	cmd := exec.CommandContext(ctx, goCommand, "list", "-e", "-find",
		"-json=ImportPath,Dir,TestGoFiles,XTestGoFiles,Module", "./...")
	cmd.Dir, cmd.Stderr = root, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var packages []*testPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		p := new(testPackage)
		if err := decoder.Decode(p); err != nil {
			return nil, fmt.Errorf("cannot read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	if len(packages) == 0 {
		return nil, errors.New("found no packages; run this program in the module's root directory")
	}
	return packages, nil
}

// findTests returns the tests of the packages, in the order of their source files.
func findTests(packages []*testPackage) ([]test, error) {
	var all []test
	for _, p := range packages {
		for _, names := range [][]string{p.TestGoFiles, p.XTestGoFiles} {
			files, err := parseFiles(p.Dir, names)
			if err != nil {
				return nil, err
			}
			all = append(all, testsIn(p, names, files)...)
		}
	}
	return all, nil
}

func parseFiles(dir string, names []string) ([]*ast.File, error) {
	var files []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, fmt.Errorf("cannot find the tests: %w", err)
		}
		files = append(files, file)
	}
	return files, nil
}

// testName matches the names that "go test" treats as tests and fuzz tests, and also TestMain.
var testName = regexp.MustCompile(`^(Test|Fuzz)(\P{Ll}|$)`)

func testsIn(p *testPackage, fileNames []string, files []*ast.File) []test {
	var names []string
	fileOf := map[string]string{}
	direct := map[string][]string{} // the names that each function refers to
	for i, file := range files {
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Body == nil {
				continue
			}
			direct[f.Name.Name], fileOf[f.Name.Name] = namesIn(f.Body), fileNames[i]
			if testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
				names = append(names, f.Name.Name)
			}
		}
	}
	for _, example := range doc.Examples(files...) {
		if example.Output != "" || example.EmptyOutput {
			names = append(names, "Example"+example.Name)
		}
	}
	var tests []test
	for _, name := range names {
		uses := map[string]bool{}
		for pending := []string{name}; len(pending) > 0; pending = pending[1:] {
			if next := pending[0]; !uses[next] {
				uses[next] = true
				pending = append(pending, direct[next]...)
			}
		}
		tests = append(tests, test{pkg: p, name: name, file: fileOf[name], uses: uses})
	}
	return tests
}

// namesIn returns the identifiers in the body of a function. It leaves out the names of fields and methods, except in
// the form "x.Name".
func namesIn(body ast.Node) []string {
	var names []string
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			names = append(names, n.Name)
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+n.Sel.Name)
			} else {
				names = append(names, namesIn(n.X)...)
			}
			return false
		}
		return true
	})
	slices.Sort(names)
	return slices.Compact(names)
}
