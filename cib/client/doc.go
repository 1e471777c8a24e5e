// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements cib.Store over gRPC, for the tools and daemons that use the CIB. It connects on
// the first call and reconnects after the daemon restarts. While the daemon is down, calls fail with
// ipc.ErrUnavailable. If a watch ends with an error, the caller must start a new one.
package client
