// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package messaging is the lowest layer of the stack. It agrees with the other nodes on
// the membership, delivers messages to all of them in the same order, and calculates
// quorum.
//
// A local process opens a [Bus], either over the daemon's socket with messaging/client or
// in process with messaging/engine, and joins process groups. Each [Group] delivers the
// same sequence of messages and configuration changes to all its members. The underlying
// protocol is the Totem single-ring protocol, implemented in messaging/totem.
//
// The package knows nothing about the layers above it, such as the CIB or resources.
package messaging
