// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmd is the body of the command crmd, which the program quorate has too.
package crmd
