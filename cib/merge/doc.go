// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package merge applies a configuration change to a document that others have modified in the meantime. It
// is a three-way merge that understands the structure of the CIB. The package is pure.
//
//	next, conflicts := merge.Diff(asRead, asEdited).Apply(present)
//
// Resources are matched by ID regardless of their location, so one side may move a resource into a group
// while the other changes its parameters. Name-value pairs are matched by name, and fencing levels by target
// and index. The result is not validated: a constraint from one side may refer to a resource that the other
// side deleted.
//
// Every way to revert a change uses [Change.Undo]: quorate cib undo, the shell, the console, and the rollback of
// an unconfirmed commit.
package merge
