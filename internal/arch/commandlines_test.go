// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"
)

// This test checks that the crm shell reaches other tools through typed functions. A command line can get to a tool in
// three ways: through the shell's table of tools, through a package's Tools function, or through a function named Run.
// Only toolHandler, which passes on the user's own words, may use the table, and its callers may not add options.
func TestShellBuildsNoCommandLines(t *testing.T) {
	checked := 0
	for _, s := range tree(t) {
		if s.isTest() || !isWithin(s.dir, "cli/shell") {
			continue
		}
		checked++
		for _, d := range s.ast.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Name.Name == "toolHandler" {
				continue
			}
			ast.Inspect(d, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok && passesCommandLine(s, call) {
					t.Errorf("%s: %s passes a command line to a tool; call a typed function instead", s.path, types.ExprString(call.Fun))
				}
				return true
			})
		}
	}
	if checked == 0 {
		t.Fatal("the shell's source files were not found")
	}
}

func passesCommandLine(s *source, call *ast.CallExpr) bool {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name == "toolHandler" && slices.ContainsFunc(call.Args, func(a ast.Expr) bool {
			literal, ok := a.(*ast.BasicLit)
			return !ok || strings.HasPrefix(literal.Value[1:], "-")
		})
	case *ast.SelectorExpr:
		receiver := types.ExprString(f.X)
		if f.Sel.Name == "find" && (receiver == "sh" || strings.HasSuffix(receiver, ".sh")) {
			return true
		}
		isToolPackage := slices.ContainsFunc(s.imports, func(i string) bool {
			return isWithin(i, module+"/cli") && path.Base(i) == receiver
		})
		return isToolPackage && slices.Contains([]string{"Tools", "Run", "RunNode", "RunAdmin", "Execute", "CarryOut"}, f.Sel.Name)
	}
	return false
}
