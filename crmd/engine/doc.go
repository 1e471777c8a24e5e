// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine performs all I/O for the controller's state machine, which is in
// crmd/core and is called the core. One goroutine owns the core and reads events from a
// bounded channel. Worker goroutines execute the core's actions in order. There is one
// worker each for the process group, the CIB, the executor, the scheduler, the transition
// engine and the fence agents. Any of the other daemons may restart at any time, and the
// engine then reconnects with a bounded backoff.
//
// [Engine] is the in-process implementation of [crmd.Controller].
package engine
