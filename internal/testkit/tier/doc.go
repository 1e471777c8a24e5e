// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package tier decides which tests run, and where they keep outside software.
//
// The quick tier is the default, and "make test" runs it. "make test-full" and "make test-release" add the long tests and
// those that need outside software. A test cannot tell these two apart, because test/internal/runner divides the long
// tests between them. A test that lacks a prerequisite is skipped in the quick tier, but fails in the others.
//
// Outside software comes from Debian's packages. It is downloaded on first use into one directory, and is never installed
// on the machine. Several test programs may use the directory at once.
package tier
