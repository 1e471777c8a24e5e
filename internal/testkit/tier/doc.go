// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package tier decides which tests run, and where they keep outside software.
//
// There are two tiers. The quick tier is the default, and "make test" runs it. The full tier, which
// "make test-full" runs, adds the long tests and those that need outside software. A test that lacks a prerequisite is
// skipped in the quick tier, but fails in the full tier.
//
// Outside software is kept in one directory, and is never installed on the machine. Debian packages are downloaded on
// first use. Pacemaker 3.0.2 and the corpora cannot be obtained in that way, so a test that lacks them says where to
// put them. Several test programs may use the directory at once.
package tier
