// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package client implements [transition.Engine] by calling transitiond over its socket.
package client
