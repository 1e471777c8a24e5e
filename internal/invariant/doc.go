// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package invariant panics when an internal invariant is violated. The checks are active
// in production too, because continuing with corrupt state can lose data. Never use the
// package to validate local or remote input, which must cause an error instead.
package invariant
