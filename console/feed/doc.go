// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package feed tracks the state of a cluster for one user. It watches the CIB, and polls the
// controller and the messaging daemon twice a second. All sessions of a user share one feed.
//
// Readers get an immutable view.Scene and wait on [Feed.Changed] for the next one. Slow work, such
// as explaining placements and reading saved inputs, runs in the background and signals the same
// channel when it has results.
package feed
