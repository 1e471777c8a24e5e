// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package machine is the pure state machine of the transition engine. Its inputs are a
// graph and events (confirmations, timer ticks and aborts), and its output is the actions
// to fire next.
//
// A synapse can fire when all of its inputs have completed, and it completes when all of
// its own actions have completed. Pseudo actions complete as soon as they fire. Three
// limits can delay a ready synapse: the total number of actions in flight, the number of
// actions on one node, and the number of migrations on one node.
//
// A failed action blocks the synapses that depend on it, except synapses with infinite priority. After an abort, a
// synapse can fire only if its priority is at least the priority of the abort. The machine always waits for the
// actions in flight. The run ends when no action is in flight and no synapse can fire.
//
// Ready synapses fire in graph order, so the same events always produce the same output.
// The package reads no clock; the caller passes in monotonic time.
package machine
