// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sched is the scheduler. [Schedule] is a pure function that computes a transition graph
// from the state of the cluster. It runs a list of stages. Each stage and each resource variant
// (primitive, group, clone and bundle) has its own file.
//
// The result depends only on the input, and never on the clock, on randomness or on map iteration
// order. If Input.Trace is set, the scheduler records what contributed to each node score and why
// each action is required or unrunnable. [Result.Trace] returns that information.
package sched
