// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package activelist reads and writes a node's list of active resources in the CIB. The controller
// writes the list whenever it deletes or replaces operation history. The scheduler uses it to find
// the resources that may still run although their history is gone.
package activelist
