// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package replan lets the DC begin a new transition while actions of the previous transition are still running.
// The package performs no I/O.
//
// A [Ledger] tracks one transition. The DC reports each action that it fires
// ([Ledger.Fired]) and each result ([Ledger.Ended]). When an event requires a new
// plan, the DC does not wait for the running actions:
//
//	root := ledger.Show(cib)        // the scheduler's input
//	graph := compute(root)          // results may arrive meanwhile
//	plan := ledger.Next(cib, graph)
//	engine.Begin(plan.Graph, transition.Options{Running: plan.Running…})
//	ledger = plan.Ledger
//
// [Ledger.Show] prepares the scheduler's input. It marks each running start as pending, and hides every other
// running action, as if that action had not begun. The scheduler therefore puts a running action into the new
// graph again if the action is still needed. [Ledger.Next] then handles each set of related resources in one of
// two ways:
//
//   - If the new graph contains all running actions of the set, and none of them has to wait
//     for an unfinished action, the new graph takes those actions over. This is safe because
//     executing the new graph could have led to the current state. As an exception, a new graph
//     does not add a promotion to a clone in which another promotion is running.
//   - Otherwise, the set gets no new actions. Only its running actions and the notifications
//     that follow them are completed. When all of these have finished, [Ledger.Ended]
//     requests another plan.
//
// See docs/adr/0012-plan-again-while-actions-run.md for the safety argument.
package replan
