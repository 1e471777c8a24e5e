// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package advice finds settings that are valid but probably mistakes: rules that test a node attribute
// where no node applies, unknown node names, cyclic order constraints, contradictory scores, monitors that
// never run, and nodes that cannot be fenced.
//
// Each [Hint] gives the line and suggests a fix. The hints are for administrators; the cluster's decisions
// do not depend on them. The package is pure.
package advice
