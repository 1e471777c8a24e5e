// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package memnet is an in-process network for tests. One goroutine per node delivers
// packets to that node's handler in order, and a filter can drop them.
package memnet
