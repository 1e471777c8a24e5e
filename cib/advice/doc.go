// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package advice finds settings that are valid but probably mistakes: node attribute tests in rules that are evaluated
// without a node, unknown node names, cyclic order constraints, contradictory scores, monitors that never run,
// misplaced on-fail=ignore settings, and nodes that cannot be fenced.
//
// Each [Hint] gives the line and suggests a fix. The hints are for administrators; the
// cluster's decisions do not depend on them. The package is pure.
package advice
