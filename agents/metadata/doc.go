// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package metadata parses agent metadata in the formats of OCF resource agent API 1.0 and
// 1.1 and of fence agents. It also generates metadata for LSB scripts and systemd units,
// which have none.
//
// Agent output is not trusted. Input is limited to [MaxSize], entities are not expanded,
// and a malformed document causes an error, never a panic.
package metadata
