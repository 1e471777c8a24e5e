// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package safety has regression tests with real daemons for faults that once broke
// one of the five guarantees.
//
// Each test runs its nodes under --root in a network namespace of its own, so the
// tests need root, nsenter and nft. They run only if $QUORATE_SAFETY names the
// directory of the built programs: make test-full SUITE=safety.
package safety
