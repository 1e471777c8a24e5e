// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

// A promise holds the facts that decide which guarantees apply to a run.
type promise struct{}

// waives reports whether the run may violate a guarantee. So far, every run must keep all of them.
func (w *world) waives(string) bool { return false }

// onFenceRun is called when a fence agent starts.
func (w *world) onFenceRun(agentStart) {}
