// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package clocktest provides a clock that tests advance by hand.
package clocktest
