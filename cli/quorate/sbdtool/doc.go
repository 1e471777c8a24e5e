// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbdtool implements quorate sbd, which formats and inspects SBD disks (see
// package agents/sbd) and sends messages to nodes through them. Its options and output
// match those of sbd.
package sbdtool
