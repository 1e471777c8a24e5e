// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pengined is the body of the command pengined, which the program quorate has too.
package pengined
