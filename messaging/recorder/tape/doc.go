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
// The input of the process group core is not recorded, because that input consists only of the ring core's output.
// A replay passes the ring core's output to the process group core, just as the engine did. The output of the
// process group core is still verified, because it is included in the checksum of the next ring event.
//
// # Replay
//
// [Player.Replay] feeds a recording to new cores and checks that they behave as recorded. It checks the cores'
// output after each event. It also checks their state at the end of each segment and at the end of the recording.
//
// An unrecorded method that changes a core would break the replay. A test therefore
// requires every method to be listed as either recorded or read-only.
package tape
