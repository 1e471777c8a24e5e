// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibsource opens the CIB that a tool works on. By default it opens the cluster's
// CIB through the local daemon. If CIB_file or CIB_shadow names a file, it opens that file
// instead and needs no daemon. The file is read only once, so it may be a pipe. It is
// rewritten in full after each change.
package cibsource
