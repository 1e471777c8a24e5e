// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import "github.com/quorate/quorate/internal/paths"

// Paths locates the files of a node.
type Paths = paths.Tree

// RootVariable is the environment variable that sets a node's root directory. The --root flag
// overrides it.
const RootVariable = paths.RootVariable
