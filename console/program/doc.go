// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package program is consoled: the daemon, and the commands that "quorate console" hands to it.
package program
