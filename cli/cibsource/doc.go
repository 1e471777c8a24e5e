// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibsource opens the CIB that a tool works on. That is the cluster's CIB, through the
// local daemon, unless CIB_file or CIB_shadow names a file. A file needs no daemon. It is read
// once, so it may be a pipe, and it is rewritten in full after each change.
package cibsource
