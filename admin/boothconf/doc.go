// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package boothconf generates and reads the configuration of booth, which grants tickets to the
// sites of a geo cluster. It does no I/O.
package boothconf
