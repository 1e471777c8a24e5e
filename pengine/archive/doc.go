// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package archive stores scheduler inputs for replay in the files pe-input-N.bz2, pe-warn-N.bz2 and
// pe-error-N.bz2. Each series wraps around when it reaches its maximum number of files.
//
// Save returns the file name immediately. One goroutine then compresses and writes the inputs in
// order, using at most a quarter of one CPU. If inputs arrive faster than that, those without
// actions are dropped first. If the disk is nearly full, the oldest inputs are deleted.
package archive
