// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance is a test suite that every implementation of the executor must
// pass, both in process and over a socket. Only tests import it.
package conformance
