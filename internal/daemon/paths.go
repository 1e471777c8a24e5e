// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import "github.com/quorate/quorate/internal/paths"

// Paths locates the files of a node.
type Paths = paths.Tree

// RootVariable is the environment variable that sets the root of [Paths] if the root is
// not given as a flag.
const RootVariable = paths.RootVariable
