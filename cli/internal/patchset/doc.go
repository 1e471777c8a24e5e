// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package patchset creates and applies patchsets in the same way as Pacemaker's tools, so that
// users can exchange saved patchsets with them.
//
// These patchsets look like those of package cib/patch, but they are applied differently. Package
// cib/patch applies the changes in the order listed. This package applies all deletions and
// attribute changes first. It then creates and moves elements, ordered by their position in the
// final document. Using the wrong method can reorder siblings, such as the members of a group.
//
// A patchset identifies an element by its path, but siblings with an id-ref instead of an id all have the same
// path. To identify one of these siblings, this package copies its id-ref and name attributes to the <change>
// element. Pacemaker ignores the copied attributes, and applies the change to the first sibling that has the right
// tag.
//
// [AddGuards] adds further attributes to a patchset that might be applied to a later version of the document.
//
// [Native] converts a patchset to the format of cib/patch.
package patchset
