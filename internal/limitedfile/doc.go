// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package limitedfile reads files that a user names. Such a file can be endless, as /dev/zero is, so reading it without
// a limit could use up the memory of a cluster node.
package limitedfile
