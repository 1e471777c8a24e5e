// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package patchset creates and applies patchsets in the same way as Pacemaker's tools, so that
// users can exchange saved patchsets with them.
//
// These patchsets have the same syntax as those of cib/patch, but positions have a different
// meaning. In cib/patch, changes are applied in order. Here, deletions and attribute changes are
// applied first, wherever they appear. Elements are then created and moved in order of increasing
// position, and a position refers to the final document. Applying a patchset with the wrong
// semantics can reorder siblings, such as the members of a group.
//
// [Native] converts a patchset to the format of cib/patch.
package patchset
