// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package document reads, writes and edits CIB documents, and the project's other XML, as trees of
// github.com/beevik/etree.
//
// Parsing is strict and bounded. [Parse] accepts what a conforming, namespace-aware XML 1.0 processor
// accepts, except for document type declarations. The input may be in an encoding that it declares, and may be
// compressed with bzip2. Errors include the line and column. The package does not use encoding/xml, because
// that accepts documents that other tools reject: two roots, duplicate attributes or undeclared prefixes.
// [Limits] are enforced before memory is allocated.
//
//	root, err := document.Parse(text)             // returns an *etree.Element
//	root, lines, err := document.ParseLines(text) // also returns each element's line number
//
// White space between elements is dropped. Comments and other text are kept. The strings in a tree point
// into the input text, which therefore stays in memory as long as the tree does.
//
// Output is deterministic. Like Pacemaker, [Format] indents by two spaces, uses double quotes and keeps the
// order of attributes. [Compact] writes a single line. Parse(Format(t)) equals t for every tree t that
// Parse returned.
//
// The package also has helpers for common tasks: [Get], [Set], [Unset], [ID], [Child], [Children], [All],
// [ByID], [NewIndex], [Section], [SectionPath], [Path], [Clone], [Equal], [Digest], [Empty] and [Versions].
// Prefer [Clone] and [Set] to etree's Copy and CreateAttr, which are several times slower. etree's
// Attr.Element and Attr.NamespaceURI do not work on trees built by this package.
//
// A tree may be read concurrently as long as nobody modifies it. [Draft] creates a new version of such a
// tree by copying only the elements that change.
//
// The package uses no clock, disk or socket. It knows the names of sections and resource elements, and
// interprets nothing else.
package document
