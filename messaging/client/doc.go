// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements [messaging.Bus] over the daemon's socket. It behaves like
// the engine's in-process bus.
//
// The connection is established on the first call, and again after the daemon has
// restarted. Group memberships do not survive a restart: their calls fail with
// [messaging.ErrClosed], and the caller must join again.
package client
