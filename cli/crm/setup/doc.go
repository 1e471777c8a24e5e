// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package setup founds a cluster and changes which machines it has.
//
// Each operation first looks at all machines concerned, changing nothing, and returns a
// [Plan] or the reasons against it. The caller shows the plan and runs it. When a step
// fails, the steps before it are undone. Files of a former cluster are moved aside and
// never deleted.
package setup
