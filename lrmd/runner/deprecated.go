// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import "github.com/quorate/quorate/lrmd/classes"

// A Class runs the agents of one standard.
//
// Deprecated: Use [classes.Class].
type Class = classes.Class

// A NamedClass pairs a class with its name. Pass a list of them to [classes.Of] to get the table for [Config].
//
// Deprecated: Use [classes.Row].
type NamedClass = classes.Row
