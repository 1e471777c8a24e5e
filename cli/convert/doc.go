// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package convert is quorate convert, which turns the files of heartbeat or of cman and
// rgmanager into corosync.conf, a key and a CIB.
//
// The conversions are pure and live in the packages below. This one reads the machine,
// prints, and installs the result: whole or not at all, keeping what it replaces.
package convert
