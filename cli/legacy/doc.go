// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package legacy provides programs with the names of Pacemaker's daemons, because clients run those
// to get their version and the metadata of the cluster options that each daemon reads.
package legacy
