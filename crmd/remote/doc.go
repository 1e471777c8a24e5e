// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remote implements the controller's end of the link to a remote node. It provides a client for
// the remote executor, and serves the CIB and controller APIs to the tools on the remote node.
//
// Those tools always act as the user "node:NAME", never as root, no matter who runs them or which user
// they claim to be.
package remote
