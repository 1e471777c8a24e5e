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
// A journal with a missing record has a gap and must not be trusted. If a write fails, the
// file is therefore emptied. Until it can be rewritten completely, it holds no results, only
// the running agents and the resources that may be active. If not even that fits, the
// agents that change resources or fence nodes are still found in the process table.
//
// An incomplete last line, left by a killed writer, is ignored. Any other unreadable line
// counts as a gap.
package journal
