// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package xpath selects parts of a document with XPath 1.0 expressions.
//
// Expressions come from users and other programs, so evaluation is bounded. There are limits on the length
// of the expression, the number of nodes visited, the amount of text that functions process, and the number
// of matches. Exceeding a limit is an error, and no expression causes a panic. Matches are returned in
// document order without duplicates.
//
// The package wraps github.com/antchfx/xpath with a navigator for etree. It never modifies the tree, so
// concurrent evaluations on one tree are safe.
package xpath
