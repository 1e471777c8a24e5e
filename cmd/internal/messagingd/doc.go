// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package messagingd is the body of the command messagingd, which the program quorate has too.
package messagingd
