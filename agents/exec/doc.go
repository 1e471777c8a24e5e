// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package exec runs a program to completion in its own session, with a timeout and with
// bounded output.
//
// It guarantees the following:
//   - A run ends when the program's main process exits, even if a daemon that it started
//     still has the output pipes open.
//   - When the timeout expires or the context is canceled, the whole process group is
//     killed with SIGKILL.
//   - Output is read as fast as it is written, and only the last bytes are kept.
//   - The process is always reaped. A process that survives SIGKILL (in state D) is
//     abandoned after [UnkillableAfter] and reaped in the background.
//   - If a program runs below a subreaper and does not succeed, the subreaper lingers for as
//     long as any descendant of the program lives. [KillDescendants] ends those processes.
//
// The subreaper is another instance of the calling executable (see [ServeSubreaper]).
// The package interprets agent actions only to decide whether a subreaper lingers.
package exec
