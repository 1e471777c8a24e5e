// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibtool implements the tools that read and change the CIB: cibadmin, crm_attribute and
// its wrappers (crm_standby, crm_master, crm_failcount), attrd_updater, crm_verify and crm_diff.
// Their options, output and exit codes match Pacemaker 2.1. They also work on a file, named by
// CIB_file or CIB_shadow.
package cibtool
