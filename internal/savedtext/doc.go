// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package savedtext undoes what editors do to a plain configuration file: byte-order
// marks, UTF-16, and the line ends of other systems. Line numbers stay the same.
package savedtext
