// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command quorate contains all operator tools in one program. Run a tool through a link
// with its name, such as crm_mon or cibadmin, or as "quorate TOOL". The tools are listed
// in one table, and each family of tools has its own package under cli.
package main
