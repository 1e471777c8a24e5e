// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package merge carries a change of the configuration over to a document that others have
// changed meanwhile: a three-way merge that knows the CIB. It is pure.
//
//	next, conflicts := merge.Diff(asRead, asEdited).Apply(present)
//
// A resource is known by its id wherever it stands, so one side may put it into a group
// while the other changes a parameter. A name-value pair is known by its name. The result
// is not validated: a constraint of one side may name a resource that the other deleted.
package merge
