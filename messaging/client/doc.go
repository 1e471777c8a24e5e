// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements [messaging.Bus] over the daemon's socket. It behaves like
// the engine's in-process bus.
//
// The client connects on the first call, and reconnects after the daemon has restarted. Group memberships do not
// survive a restart of the daemon: calls on the old groups fail with [messaging.ErrClosed], and the caller must
// join the groups again.
package client
