// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package server serves a cib.Store over gRPC. Each request runs as the user that the kernel reports for
// the connection. Only root and the daemons' user may act as another user.
package server
