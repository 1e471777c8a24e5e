// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package clock is the only source of time for the daemons. Their pure state machines
// never hold a Clock. Instead, the I/O code around a state machine reads the time and
// passes it in.
//
// Instants are durations since an arbitrary starting point, so they cannot be confused
// with wall time and do not jump when the system clock is set. In production they come
// from CLOCK_BOOTTIME, which keeps counting while the machine is suspended, so a node that
// resumes sees immediately how long it was gone.
package clock
