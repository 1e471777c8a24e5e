// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client runs the arbitration client of package qdevice as a quorum device of
// the engine.
//
// The goroutine that calls Run owns the core and writes to the connection. Another
// goroutine reads from it. The engine has applied a vote before any later message is
// sent to the server.
package client
