// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package paths locates the files of a node, for both daemons and tools. It has no
// dependencies, so that it adds nothing to the startup time of tools that scripts call
// repeatedly.
package paths
