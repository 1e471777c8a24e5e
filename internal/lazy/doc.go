// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lazy prepares values when they are first used. All tools are one program, so
// each of them would pay at its start for what a package prepares in its variables.
package lazy
