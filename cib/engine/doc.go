// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package engine is the in-process implementation of the CIB daemon. It performs the I/O
// for the state machine in cib/replica: it joins the process group "cib", stores the
// document on disk, and serves local clients as a [cib.Store].
//
// One goroutine owns the replica. Separate goroutines receive from the group (and rejoin it when
// necessary), send to the group, and write to disk, so a slow disk or a congested ring does not block the
// replica. Queued disk writes are combined so that they share one sync.
//
// Queries run in the caller's goroutine against the latest document, which is immutable. If the messaging
// daemon is unreachable, queries still work and writes wait until they time out. An administrator's
// configuration change is refused if a later merge could discard it, unless the change is forced (see
// [replica.Core.Isolation]).
//
//	e, err := engine.Open(engine.Config{Bus: bus, Dir: dir, Clock: clk, Log: log})
//	defer e.Close()
package engine
