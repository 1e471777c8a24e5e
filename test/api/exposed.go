// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import "go/types"

// exposedTypes returns the named types that a program can reach from the module's public packages. The result includes
// types of internal packages: a program cannot import such a package, but it can use the fields and methods of a value
// that a public function returns.
func exposedTypes(m *module) map[*types.TypeName]bool {
	w := typeWalker{module: m, seen: map[*types.TypeName]bool{}}
	for path, pkg := range m.packages {
		if isInternal(path) {
			continue
		}
		for _, name := range pkg.Scope().Names() {
			if obj := pkg.Scope().Lookup(name); obj.Exported() {
				w.visit(obj.Type())
			}
		}
	}
	return w.seen
}

// A typeWalker collects the module's named types that can be reached from a type.
type typeWalker struct {
	module *module
	seen   map[*types.TypeName]bool
}

func (w typeWalker) visit(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		w.visitNamed(t)
	case *types.Map:
		w.visit(t.Key())
		w.visit(t.Elem())
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		w.visit(t.Elem())
	case *types.Signature:
		w.visit(t.Params())
		w.visit(t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			w.visit(v.Type())
		}
	case *types.Struct:
		for f := range t.Fields() {
			if f.Exported() || f.Embedded() {
				w.visit(f.Type())
			}
		}
	case *types.Interface:
		for m := range t.Methods() {
			w.visitMethod(m)
		}
	}
}

func (w typeWalker) visitNamed(t *types.Named) {
	for arg := range t.TypeArgs().Types() {
		w.visit(arg)
	}
	obj := t.Obj()
	if w.seen[obj] || obj.Pkg() == nil || w.module.packages[obj.Pkg().Path()] == nil {
		return
	}
	w.seen[obj] = true
	w.visit(t.Origin().Underlying())
	for m := range t.Origin().Methods() {
		w.visitMethod(m)
	}
}

func (w typeWalker) visitMethod(m *types.Func) {
	if m.Exported() {
		w.visit(m.Type())
	}
}
