// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sensitive defines which settings are secrets. Agents' output, the shell, the change log, reports and the
// console all use this definition. Outside programs reach it through package agents/secret.
//
// The package is pure and does no I/O.
package sensitive
