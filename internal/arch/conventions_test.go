// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"go/ast"
	"path"
	"strings"
	"testing"
)

func TestEachPackageIsDocumented(t *testing.T) {
	documented, files := map[string]bool{}, map[string]int{}
	for _, s := range tree(t) {
		if !s.isTest() && !s.isGenerated() {
			files[s.dir]++
		}
	}
	for _, s := range tree(t) {
		if s.isTest() || s.isGenerated() {
			continue
		}
		// A command or a single-file package may have its package comment in any file.
		// Every other package needs a doc.go.
		inPlace := path.Base(s.path) == "doc.go" || s.ast.Name.Name == "main" || files[s.dir] == 1
		documented[s.dir] = documented[s.dir] || inPlace && len(s.ast.Doc.Text()) > 40
	}
	for dir, ok := range documented {
		if !ok {
			t.Errorf("%s: no doc.go with a package comment", dir)
		}
	}
}

func TestEachExportedNameIsCommented(t *testing.T) {
	for _, s := range tree(t) {
		if s.isTest() || s.isGenerated() || s.ast.Name.Name == "main" {
			continue
		}
		for _, d := range s.ast.Decls {
			for _, name := range uncommentedExports(d) {
				t.Errorf("%s: %s has no comment", s.path, name)
			}
		}
	}
}

// uncommentedExports returns the exported names in a declaration that have no comment. A comment
// on a group of constants or variables covers all its members.
func uncommentedExports(d ast.Decl) []string {
	var bare []string
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Name.IsExported() && d.Doc == nil && needsDocComment(d) {
			bare = append(bare, d.Name.Name)
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				if spec.Name.IsExported() && d.Doc == nil && spec.Doc == nil {
					bare = append(bare, spec.Name.Name)
				}
			case *ast.ValueSpec:
				if d.Doc != nil || spec.Doc != nil || spec.Comment != nil {
					continue
				}
				for _, n := range spec.Names {
					if n.IsExported() {
						bare = append(bare, n.Name)
					}
				}
			}
		}
	}
	return bare
}

// needsDocComment reports whether the exported function or method d must have a doc comment.
// Methods of unexported types are exempt, and so are well-known methods such as String.
func needsDocComment(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	switch d.Name.Name {
	case "String", "Error", "Unwrap", "Is", "Len", "Less", "Swap", "Describe", "Collect":
		return false
	}
	typ := d.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if idx, ok := typ.(*ast.IndexExpr); ok {
		typ = idx.X
	}
	id, ok := typ.(*ast.Ident)
	return ok && id.IsExported()
}

func TestEachFileHasLicenseHeader(t *testing.T) {
	const head = "// SPDX-FileCopyrightText: The Quorate authors\n// SPDX-License-Identifier: GPL-2.0-or-later\n"
	for _, s := range tree(t) {
		if !s.isGenerated() && !strings.HasPrefix(s.text, head) {
			t.Errorf("%s does not start with the two SPDX lines", s.path)
		}
	}
}

const maxLines = 600

func TestNoFileIsTooLong(t *testing.T) {
	for _, s := range tree(t) {
		if n := strings.Count(s.text, "\n"); n > maxLines && !s.isGenerated() {
			t.Errorf("%s has %d lines, more than %d", s.path, n, maxLines)
		}
	}
}

func TestNoInitFunctions(t *testing.T) {
	for _, s := range tree(t) {
		if s.isGenerated() {
			continue
		}
		for _, d := range s.ast.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
				t.Errorf("%s has an init function: use an explicit table instead of registering at startup", s.path)
			}
		}
	}
}

func TestNoCatchAllPackages(t *testing.T) {
	for _, s := range tree(t) {
		switch path.Base(s.dir) {
		case "util", "utils", "common", "types", "helpers", "misc":
			t.Errorf("%s: name the package after what it does", s.dir)
		}
	}
}
