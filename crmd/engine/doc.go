// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine is the shell around crmd/core. One goroutine owns the core and reads events from a bounded
// channel. Worker goroutines execute the core's actions in order, one for each of the group, the CIB, the
// executor, the scheduler, the transition engine and the fence agents. Any of the other daemons may restart at any
// time, and the engine then reconnects with a bounded backoff.
//
// [Engine] is the in-process implementation of [crmd.Controller].
package engine
