// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance provides the test suite that every implementation of
// [messaging.Bus] must pass, and a [Lab] of engines on an in-process network to run it
// on. It is for tests only.
package conformance
