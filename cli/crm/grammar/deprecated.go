// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package grammar forwards to package admin/grammar, so that programs written for earlier releases still compile.
//
// Deprecated: This package has moved to [github.com/quorate/quorate/admin/grammar].
package grammar

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
)

// These types have moved to the new package.
type (
	SchemaError = grammar.SchemaError
	Context     = grammar.Context
	Object      = grammar.Object
	Error       = grammar.Error
	Part        = grammar.Part
	Kind        = grammar.Kind
	ValueError  = grammar.ValueError
	Monitor     = grammar.Monitor
	Style       = grammar.Style
)

// These constants have moved to the new package.
const (
	Keyword         = grammar.Keyword
	Identifier      = grammar.Identifier
	AttrName        = grammar.AttrName
	AttrValue       = grammar.AttrValue
	Reference       = grammar.Reference
	Score           = grammar.Score
	FencingTopology = grammar.FencingTopology
	Member          = grammar.Member
	MonitorUsage    = grammar.MonitorUsage
	XMLUsage        = grammar.XMLUsage
)

// Alike calls [grammar.Alike].
func Alike(e, read *etree.Element) bool { return grammar.Alike(e, read) }

// IsResource calls [grammar.IsResource].
func IsResource(e *etree.Element) bool { return grammar.IsResource(e) }

// Kinds calls [grammar.Kinds].
func Kinds() []*Kind { return grammar.Kinds() }

// Lookup calls [grammar.Lookup].
func Lookup(name string) (*Kind, bool) { return grammar.Lookup(name) }

// Mentions calls [grammar.Mentions].
func Mentions(o Object) []string { return grammar.Mentions(o) }

// Name calls [grammar.Name].
func Name(e, old *etree.Element, isTaken func(string) bool, reserve func(string)) {
	grammar.Name(e, old, isTaken, reserve)
}

// Names calls [grammar.Names].
func Names() []string { return grammar.Names() }

// ObjectOf calls [grammar.ObjectOf].
func ObjectOf(e *etree.Element, section string) Object { return grammar.ObjectOf(e, section) }

// Parse calls [grammar.Parse].
func Parse(ctx *Context, list []string) (Object, error) { return grammar.Parse(ctx, list) }

// ParseMonitor calls [grammar.ParseMonitor].
func ParseMonitor(list []string) (Monitor, error) { return grammar.ParseMonitor(list) }

// Shown calls [grammar.Shown].
func Shown(e *etree.Element, hide func(string) bool) *etree.Element { return grammar.Shown(e, hide) }

// Split calls [grammar.Split].
func Split(text string) ([]string, error) { return grammar.Split(text) }

// Text calls [grammar.Text].
func Text(ctx *Context, o Object, style Style) string { return grammar.Text(ctx, o, style) }
