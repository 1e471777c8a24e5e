// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package journal keeps what must survive the death of the executor's process,
// not that of the machine: operations accepted, their last results, and the
// processes that run. It is a file of one JSON record per line in a folder under
// /run, appended to without flushing to disk, and rewritten when it has grown
// far beyond what it says.
//
// It bridges a death and nothing else: an orderly stop leaves the last call id and
// the processes that could not be killed ([Journal.End]).
//
// A write that fails empties the file until it can be rewritten whole, so that a successor
// never believes a journal with a gap.
//
// A last line that a kill cut short is ignored. Any other unreadable line is a gap too.
package journal
