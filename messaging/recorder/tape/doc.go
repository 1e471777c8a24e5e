// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package tape records and replays the state machines (cores) of the messaging layer:
// ring, groups, votes, lease, links and reload.
//
// # Recording
//
// A [Tape] holds the cores. The engine drives the ring core through [Tape.Step], and the other
// cores through the wrappers [Votes], [Lease], [Links] and [Reload]. The tape records every call
// that changes state, with its time and a checksum of its result.
//
// The process group core is an exception. Its only input is the output of the ring core, so that
// input is not recorded. A replay forwards the ring core's output to it, as the engine did. The
// group core's output is included in the checksum of the next ring event.
//
// # Replay
//
// [Player.Replay] feeds a recording to new cores. It compares their output at each
// event, and their state at the end of each segment and at the dump.
//
// An unrecorded method that changes a core would break the replay. A test therefore
// requires every method to be listed as either recorded or read-only.
package tape
