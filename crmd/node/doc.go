// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package node assembles the controller daemon: the connections to the other local daemons, the engine, the API
// socket and the metrics.
package node
