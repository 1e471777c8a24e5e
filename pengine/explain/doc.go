// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package explain answers questions about the scheduler's decisions: why a resource does or does
// not run on a node, why it moves, stops or restarts, and which change would alter that.
//
// [Explain] runs the scheduler with tracing enabled (sched.Input.Trace), and searches the trace for causes that
// are relevant to the question. From the causes, Explain derives candidate changes, such as removing a constraint,
// clearing a fail count or taking a node out of standby. Before Explain suggests a change, it verifies the change
// by applying it to a copy of the CIB and running the scheduler on that copy.
//
// [Explainer.Diagnose] tells a resource that is down from one that is stopped on purpose, and follows its dependencies
// to the root cause. An answer of Explain begins with the same root cause.
//
// The package is pure: it runs no commands, reads no clock and does not modify its input.
package explain
