// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements [crmd.Controller] by calling crmd over its socket.
package client
