// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client talks to the executor over its socket. A client connects on first use
// and reconnects after the daemon restarts. A watch ends when the daemon restarts, and
// the caller must start a new one.
package client
