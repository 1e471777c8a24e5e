// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// schemaNames lists the schemas, oldest first.
var schemaNames = []string{
	"pacemaker-1.0", "pacemaker-1.2", "pacemaker-1.3", "pacemaker-2.0", "pacemaker-2.1", "pacemaker-2.2",
	"pacemaker-2.3", "pacemaker-2.4", "pacemaker-2.5", "pacemaker-2.6", "pacemaker-2.7", "pacemaker-2.8", "pacemaker-2.9",
	"pacemaker-2.10", "pacemaker-3.0", "pacemaker-3.1", "pacemaker-3.2", "pacemaker-3.3", "pacemaker-3.4", "pacemaker-3.5",
	"pacemaker-3.6", "pacemaker-3.7", "pacemaker-3.8", "pacemaker-3.9", "pacemaker-3.10", "pacemaker-4.0",
}

// noValidation is the validate-with value that disables validation.
const noValidation = "none"

// Known reports whether a validate-with value names a schema, or is "none".
func Known(name string) bool { return name == noValidation || slices.Contains(schemaNames, name) }

// Older reports whether name is a known schema that is older than [Latest].
func Older(name string) bool {
	i, j := slices.Index(schemaNames, name), slices.Index(schemaNames, Latest())
	return i >= 0 && i < j
}

// Latest returns the schema to which cibadmin --upgrade upgrades older CIBs. It is the newest schema that
// crmsh and pcs support.
func Latest() string { return document.DefaultSchema }

// Target returns the schema to which "cibadmin --upgrade" upgrades a CIB. The argument is the CIB's current
// schema. The result is normally [Latest]. If the current schema is already newer than Latest, the result is
// [Newest].
func Target(with string) string {
	if slices.Index(schemaNames, with) > slices.Index(schemaNames, Latest()) {
		return Newest()
	}
	return Latest()
}

// Of returns the schema that a CIB is validated against. If the CIB names no schema, Of
// returns the newest schema in which the CIB is valid. It prefers schemas that are not
// newer than [Latest].
func Of(root *etree.Element) string {
	if with, ok := document.Lookup(root, "validate-with"); ok {
		return with
	}
	latest := version(slices.Index(schemaNames, Latest()))
	for v := latest; v >= 0; v-- {
		if isValidAs(root, v) {
			return schemaNames[v]
		}
	}
	for v := allVersions.to; v > latest; v-- {
		if isValidAs(root, v) {
			return schemaNames[v]
		}
	}
	return Latest()
}

// Signs reports whether a schema allows the given attribute on the <cib> element. It is meant for attributes such as
// update-origin, with which the last writer "signs" the CIB.
func Signs(with, attribute string) bool {
	v := slices.Index(schemaNames, with)
	a, ok := elements()["cib"].attrs[attribute]
	return ok && (v < 0 || a.in.has(version(v)))
}

// Newest returns the newest known schema, which the scheduler uses.
func Newest() string { return schemaNames[len(schemaNames)-1] }

// A version identifies a schema by its index in the list of schema names.
type version int

// The versions that the validation and upgrade code refers to.
var (
	v12  = mustVersion("1.2")
	v13  = mustVersion("1.3")
	v20  = mustVersion("2.0")
	v210 = mustVersion("2.10")
	v27  = mustVersion("2.7")
	v30  = mustVersion("3.0")
	v33  = mustVersion("3.3")
	v39  = mustVersion("3.9")
	v310 = mustVersion("3.10")
	v40  = mustVersion("4.0")
)

func mustVersion(s string) version {
	i := slices.Index(schemaNames, "pacemaker-"+s)
	if i < 0 {
		panic(fmt.Sprintf("schema: the vocabulary names the unknown version %q", s))
	}
	return version(i)
}

// A span is the inclusive range of versions in which something is allowed.
type span struct{ from, to version }

// allVersions covers every schema version.
var allVersions = span{0, version(len(schemaNames) - 1)}

func (s span) has(v version) bool { return s.from <= v && v <= s.to }

// readSpan splits an item of the vocabulary table into its text and its version range. The
// range is written as the suffix @FROM-TO, and either bound may be omitted.
func readSpan(word string) (rest string, s span) {
	rest, text, ok := strings.Cut(word, "@")
	if !ok {
		return word, allVersions
	}
	s = allVersions
	from, to, _ := strings.Cut(text, "-")
	if from != "" {
		s.from = mustVersion(from)
	}
	if to != "" {
		s.to = mustVersion(to)
	}
	return rest, s
}
