// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package lrmd is the body of the command lrmd, which the program quorate has too.
package lrmd
