// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package queue is the executor's pure core. It decides when each operation runs. Events
// are method calls that take the current time and return a list of [Output] values. The
// caller must execute the outputs in order, so that a [Save] or an [Announce] completes before the
// [Start] or [Report] that follows it.
//
// The queue guarantees the following:
//   - Operations on one resource run one at a time, in the order submitted. A start
//     delay does not change the order of one-shot operations.
//   - One-shot and recurring operations have separate concurrency limits, so hung
//     monitors cannot block a stop. They delay other monitors by at most 4 seconds.
//   - A recurring operation runs again one interval after its previous run ended, until
//     it is canceled.
//   - A recurring operation is reported when its result changes, and one last time when
//     it is canceled.
//   - Every accepted one-shot operation is reported exactly once.
//   - A retried request runs only once, and a result that the caller may have missed is
//     reported again.
//   - A resource that may be active stays on record until a result shows it as stopped.
//   - The holds follow the rules of package lrmd/hold.
//
// The package uses no processes, clocks, disks or agents.
package queue
