// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bare is the harness for real daemons on nodes that are not booted. Each node consists of a directory, an
// address in 127/8 and a "quorate run" process. Several clusters can run at once. Every process of a node has the
// node's directory in the environment variable QUORATE_ROOT. The package uses this variable to find and kill the
// node's processes.
//
// A test program that uses this package must call [lab.Reap] in its TestMain.
package bare
