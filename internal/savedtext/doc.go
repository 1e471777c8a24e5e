// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package savedtext normalizes the encoding of a configuration file. It removes
// byte-order marks, decodes UTF-16 and converts line endings from other systems. Line
// numbers are preserved.
package savedtext
