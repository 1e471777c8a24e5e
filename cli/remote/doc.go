// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remote runs commands on the machines of a cluster, by ssh or what the user has in
// its place. Every argument is quoted, so it arrives as it was given.
package remote
