// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remoted is the body of the command remoted, which the program quorate has too.
package remoted
