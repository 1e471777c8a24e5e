// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bare runs a cluster on this machine without root privileges. Each node consists of a directory, an
// address in 127/8 and a "quorate run" process. Several clusters can run at once. Every process has its node's
// directory in its environment, which is how the package finds and kills it.
package bare
