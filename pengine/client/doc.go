// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements pengine.Engine by calling the policy engine daemon over its socket.
package client
