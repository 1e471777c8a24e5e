// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package history reconstructs past configurations from the change log that cib/disk keeps. It can return
// the document at an earlier version, describe a change in words, and undo a change.
//
// [Undo] works on the current document, which may have later changes. It reverts the parts of a change that
// are still in effect, and returns an error if any of them was modified again.
package history
