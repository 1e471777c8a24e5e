// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package untar unpacks the tar archives in which cluster reports are stored and sent.
//
// An archive may come from another machine, so the package creates only regular files and their directories, never
// writes outside the target directory, and makes everything private to the user. The caller limits the size of the
// stream. The package has no state.
package untar
