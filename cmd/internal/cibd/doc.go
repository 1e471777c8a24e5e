// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibd is the body of the command cibd, which the program quorate has too.
package cibd
