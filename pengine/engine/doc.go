// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine implements pengine.Engine in process. It parses the CIB, runs the scheduler,
// archives the input and records metrics. Its methods are safe for concurrent use, and computations
// are independent of each other.
package engine
