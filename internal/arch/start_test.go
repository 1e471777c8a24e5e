// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package arch

import (
	"go/ast"
	"go/types"
	"regexp"
	"strconv"
	"testing"
)

func TestNoRegexpIsCompiledAtStartup(t *testing.T) {
	for _, s := range tree(t) {
		if s.isTest() || isWithinAny(s.dir, "test", "console", "internal/docsite") {
			continue
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl, *ast.FuncLit:
				return false
			case *ast.CallExpr:
				if types.ExprString(n.Fun) == "regexp.MustCompile" {
					t.Errorf("%s compiles a regular expression when the program starts: use lazy.Regexp", s.path)
				}
			}
			return true
		})
	}
}

func TestLazyRegexpsAreValid(t *testing.T) {
	for _, s := range tree(t) {
		for n := range ast.Preorder(s.ast) {
			call, ok := n.(*ast.CallExpr)
			if !ok || types.ExprString(call.Fun) != "lazy.Regexp" {
				continue
			}
			expr, err := strconv.Unquote(types.ExprString(call.Args[0]))
			if err == nil {
				_, err = regexp.Compile(expr)
			}
			if err != nil {
				t.Errorf("%s: lazy.Regexp needs a literal that compiles: %v", s.path, err)
			}
		}
	}
}
