// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package savedtext converts files to UTF-8 with golang.org/x/text. It goes by what a file states, in a byte order
// mark or an XML declaration, and never guesses. Line numbers are preserved.
package savedtext
