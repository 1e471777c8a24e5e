// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package judge records what the messaging daemons of a cluster deliver to their
// clients and checks the recordings against the messaging guarantees. One [Recorder]
// per node joins a process group, sends numbered messages of many sizes, and records
// every delivery and quorum view with its arrival time. [Check] then examines all
// recordings together.
//
// The package sees only what any client sees through the daemon's socket. It does not
// read logs.
package judge
