// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package icmpecho pings IPv4 and IPv6 addresses. A [Conn] is not safe for concurrent use.
package icmpecho
