// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package machine is the pure core of the transition engine. Its inputs are a graph and events
// (confirmations, timer ticks and aborts), and its output is the actions to fire next.
//
// A synapse can fire when all of its inputs have completed, and it completes when all of its own
// actions have. Pseudo actions complete as soon as they fire. Three limits can delay a ready
// synapse: the total number of actions in flight, the number on one node, and the number of
// migrations on one node.
//
// A failed action blocks the synapses that depend on it, except those with infinite priority. After
// an abort with priority p, only synapses with at least that priority can fire. Actions in flight
// are always awaited. The run ends when no action is in flight and none can fire.
//
// Ready synapses fire in graph order, so the same events always produce the same output. The
// package reads no clock; the caller passes in monotonic time.
package machine
