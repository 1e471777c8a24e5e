// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package program implements consoled: the daemon, and the commands that "quorate console"
// delegates to it.
package program
