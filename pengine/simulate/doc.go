// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package simulate simulates the execution of a transition. It updates a CIB with the results that
// the agents would return, assuming that every action succeeds unless a failure is injected. The
// package is pure and runs no agents.
package simulate
