// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package archive stores scheduler inputs for replay in the files pe-input-N.bz2, pe-warn-N.bz2 and
// pe-error-N.bz2. Each series wraps around when it reaches its maximum number of files.
//
// [Archive.Save] queues an input and returns its file name immediately. A background goroutine compresses and
// writes the queued inputs in order, and uses at most a quarter of one CPU. If the goroutine cannot keep up, the
// archive drops inputs, starting with those for which the scheduler produced no actions. If the disk is nearly
// full, the oldest inputs are deleted.
package archive
