// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package value parses the booleans, durations and numbers that administrators write in
// the CIB. All layers use this package, so they cannot interpret the same text
// differently.
//
// The functions accept exactly the spellings that Pacemaker accepts. If a function rejects a value,
// its caller falls back to a default.
package value
