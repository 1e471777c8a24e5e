// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package safety tests the faults that need a real process, kernel, socket, disk or agent. Each file covers one subject.
// An interleaving of messages belongs in a scenario in test/internal/stack/testdata instead.
//
// Each test runs its nodes with package bare in a network namespace of its own, so the tests need root, nsenter and nft.
// Run them with "make test-full SUITE=safety". The tests whose names begin with TestUpgrade share a cluster with the
// latest release, and belong to the suite "upgrade".
package safety
