// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package transitiond is the body of the command transitiond, which the program quorate has too.
package transitiond
