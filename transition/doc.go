// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package transition defines the interface of the transition engine, which executes a transition
// graph. The engine fires each action once its inputs have completed, enforces concurrency limits
// and timeouts, and reports the outcome.
//
// The engine does not talk to the scheduler, the CIB or the executor. The caller that starts a
// [Run] executes the fired actions and confirms their results.
package transition
