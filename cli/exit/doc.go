// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package exit defines the exit codes of the tools, which match Pacemaker's crm_exit_t, and an
// error type that carries an exit code. Clients depend on these numbers and texts, so neither may
// change.
package exit
