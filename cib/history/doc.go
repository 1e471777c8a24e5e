// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package history reconstructs past configurations from the change log that cib/disk keeps. It can return
// the document at an earlier version, describe a change in words, and undo a change.
//
// [Undo] reverts a change in the current document, even if other changes have been made in the meantime. It skips
// the parts of the change that have already been reverted. It returns an error if a later change has modified one
// of the same objects.
package history
