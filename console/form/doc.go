// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package form defines the console's forms, validates their input, and applies the change
// to a configuration. It does no I/O. The fields come from agent metadata, cib/options and
// the recipes of the crm shell.
//
// For each field, the browser submits both the new value and the value that was originally
// displayed. A field is applied only if the user changed it. An untouched field therefore cannot
// revert another user's change, and a masked secret keeps its real value.
package form
