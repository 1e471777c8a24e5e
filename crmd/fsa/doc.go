// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fsa defines the controller's state machine: a table of states and inputs, and a function that looks up
// the next state. It has no side effects; crmd/core does the work of each state. States and inputs have the same
// names as in Pacemaker, because administrators search the logs for them.
package fsa
