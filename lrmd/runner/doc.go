// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package runner implements the executor. It performs the I/O for the state machine in
// lrmd/queue. One goroutine, the event loop, owns the queue and the journal. Each running
// operation has its own goroutine, up to the queue's concurrency limits.
//
// After a crash, a new executor reads the journal, kills the agents that the old executor
// left running, reports the lost operations and resumes the recurring ones.
//
// The agent of a stop, promotion or demotion is not killed. It runs to completion, and the new executor collects
// its outcome.
package runner
