// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qnetd implements the qnetd command. The quorate multi-call program includes it
// too.
package qnetd
