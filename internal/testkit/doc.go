// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package testkit provides helpers for the tests of several packages. Only tests may
// import it.
package testkit
