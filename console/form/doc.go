// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package form describes the console's forms, checks what was typed, and makes the change
// in a configuration. It is pure. Fields come from agents' metadata, cib/options and the
// crm shell's recipes.
//
// A form sends each value together with the one that it showed, and only those that differ
// are applied. So it never reverts what somebody else changed meanwhile, and it needs no
// secret in order to keep one.
package form
