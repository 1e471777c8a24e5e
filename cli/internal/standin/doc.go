// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package standin stands in for a node's CIB daemon and controller in the tests of tools that refuse to work on a CIB file.
// The tests in test/e2e run the same tools against the real daemons.
package standin
