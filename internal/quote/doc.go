// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quote escapes text for terminals and shells. Names and values in the
// configuration can contain anything, including newlines that forge extra lines of
// output, terminal escape sequences and bidirectional control characters.
package quote
