// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package boothconf writes the configuration of booth, the arbiter of tickets between
// sites, and finds the members in one. It does no I/O.
package boothconf
