// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package merge applies a configuration change to a document that others may have modified in the meantime. It has one
// rule: a change applies only if the objects that it touches are still as its author saw them. Otherwise nothing is
// applied, and the error shows the differences. The package is pure.
//
//	next, err := merge.Diff(asRead, asEdited).Apply(present)
//
// An object is a resource together with its parent and the list of its members, a constraint, the fencing topology, or
// any other child of a section. Nodes and the sets of options hold unrelated settings, so each of their attributes is
// an object of its own. A change also conflicts if it leaves a reference to something that the other side has deleted.
//
// Every way to revert a change uses [Change.Undo]: quorate cib undo, the shell, the console, and the rollback of
// an unconfirmed commit.
package merge
