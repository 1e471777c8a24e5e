// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package check finds the mistakes in a configuration. It is the one checker of crm_verify, the shell, the console
// and quorate check.
//
// [All] returns every [Finding] of a CIB, and [Introduced] returns those that a change adds. The findings come from the
// schema, the scheduler, the table of options in package cib/options, the heuristics of package cib/advice, and
// this package's own checks of names and of the installed agents.
//
// The package is pure. It learns about agents and files only through a [Machine].
package check
