// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmshadow implements crm_shadow, which manages copies of the configuration for trying out
// changes. While CIB_shadow names a copy, the other tools work on that copy. Nothing reaches the
// cluster until the copy is committed.
package crmshadow
