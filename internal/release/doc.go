// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package release holds the version of Quorate.
package release

// Version is the version of this release.
const Version = "0.1.0"
