// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package journal stores the state that must survive a crash of the executor: accepted
// operations, their latest results and the running agent processes. The state does not
// need to survive a reboot. The journal is a file under /run with one JSON record per
// line. Records are appended without syncing, and the file is compacted when it has grown
// much larger than the state that it describes.
//
// The journal is only for crash recovery. After a clean shutdown, it contains only the
// last call ID, the resources that may be active and any processes that could not be
// killed (see [Journal.End]).
//
// A missing record is called a gap, and a journal with a gap must not be trusted. If a write fails, the file is
// therefore emptied. Until the file system has room for the whole state again, the file lists only the running
// agents and the resources that might be active. If even that list does not fit, the next executor has to search
// the process table for leftover agents. It looks for agents that are changing a resource or fencing a node.
//
// An incomplete last line, left by a killed writer, is ignored. Any other unreadable line
// counts as a gap.
//
// The holds are stored beside the file (see [Holds]), so they survive all of this, and a clean shutdown too.
package journal
