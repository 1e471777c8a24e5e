// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package formats provides the options that Pacemaker's output library adds to each tool with --output-as. These are
// the format "none", the version in XML, and the styles such as --xml-legacy and --text-fancy.
//
// A tool produces plain text or the standard XML result. If a style is requested, this package captures that output
// and converts it.
//
// The package also provides the format "json". Tables map the elements of the XML result to typed JSON fields, so the
// two formats cannot disagree and a tool needs no code of its own for JSON. A new XML attribute needs a row in a table
// and in docs/operations/json; the tests check both.
package formats
