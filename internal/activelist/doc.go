// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package activelist reads and writes a node's list of active resources in the CIB. The controller
// writes the list whenever it deletes or replaces operation history. From the list, the scheduler
// learns which resources may still be running even though they have no history.
package activelist
