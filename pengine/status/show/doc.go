// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package show formats the state of a cluster for the status tools, as indented text or as XML. It
// only reads the data from package status and does no I/O.
package show
