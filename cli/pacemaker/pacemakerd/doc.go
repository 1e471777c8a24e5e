// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pacemakerd provides programs with the names of Pacemaker's daemons. Clients run
// these programs to get the Pacemaker version and the metadata of the cluster options that
// each daemon reads.
package pacemakerd
