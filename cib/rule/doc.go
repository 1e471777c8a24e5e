// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package rule evaluates the CIB's rules, which test node attributes, dates, resources and operations. It
// also reads the sets of name-value pairs that such rules can guard. An invalid rule evaluates to false.
// The package is pure: the current time is part of the [Input].
package rule
