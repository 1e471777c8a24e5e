// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package preview predicts what the cluster will do after a change, and explains why resources will not run. The
// shell, the console and the operations on resources and nodes all use this prediction.
//
// [Of] previews one change. A [Simulation] previews a sequence of steps. Both run the scheduler and simulate its
// transitions until the cluster settles. They assume that every action succeeds and that agents change no node
// attributes.
//
// The package is pure and does not modify the documents that it is given.
package preview
