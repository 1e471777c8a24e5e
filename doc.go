// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package quorate holds what an installation needs besides programs, so that the program
// quorate can install itself without a source tree. It lies at the top because a package
// can embed only what is below it.
package quorate
