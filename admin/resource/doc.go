// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package resource implements the administrative operations on resources: starting and stopping them, moving and
// banning them, restarting them, changing their attributes and clearing their failures. crm_resource, crm_failcount,
// the crm shell and the console all use it.
//
// The package does no I/O. An operation reads a CIB and either edits a configuration ([SetMode]) or returns a [Change],
// which is a list of CIB writes. The caller sends the writes to the cluster, or previews their result with
// [Change.Apply]. An operation that is refused returns an [*Error]. Package admin/settle runs a restart.
package resource
