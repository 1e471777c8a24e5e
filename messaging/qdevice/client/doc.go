// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client connects a node to an arbitration server. It runs the state machine of package
// qdevice, and serves as the messaging engine's quorum device.
//
// The goroutine that calls Run owns the state machine and writes to the connection. Another
// goroutine reads from the connection. After passing a vote to the engine, the client sends nothing
// more to the server until the engine has applied the vote.
package client
