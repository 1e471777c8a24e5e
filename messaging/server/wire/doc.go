// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire converts between the messaging layer's types and their protobuf
// messages. Both the server and the client use it.
package wire
