// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qnetd is the body of the command qnetd, which the program quorate has too.
package qnetd
