// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package feed follows a cluster for one user: one watch of the CIB, and a few questions
// to the controller and the ring twice a second. All sessions of the user share it.
//
// Readers get a view.Scene, which never changes, and wait on [Feed.Changed] for the next.
// Slow work, such as finding causes and reading saved inputs, goes on in the background
// and signals the same channel when there is more to show.
package feed
