// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remote is a controller's end of the link to a remote node: a client of the
// executor there, and the CIB and the controller as the tools there have them.
//
// Those tools act as the user "node:NAME" whoever runs them and whatever they say, never as
// root.
package remote
