// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package safety has regression tests with real daemons. Each test reproduces a fault that once
// broke a safety guarantee, for example by running a service twice or losing a write.
//
// Each test runs its nodes under --root in a network namespace of its own, so the
// tests need root, nsenter and nft. They run only in the full tier:
// make test-full SUITE=safety.
package safety
