// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance provides the test suite that every implementation of [messaging.Bus] must pass. It also
// provides a test cluster, [Lab], whose nodes communicate over an in-process network. The package is for tests
// only.
package conformance
