// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package convert implements quorate convert, which translates the configuration of heartbeat, or
// of cman and rgmanager, into corosync.conf, a key and a CIB.
//
// The conversions themselves are pure functions in the subpackages. This package inspects the
// machine, prints the result, and installs it. An installation either completes or is rolled back,
// and it backs up the files that it replaces.
package convert
