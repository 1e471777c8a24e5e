// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package install is quorate install: it makes a whole installation of the running
// program, whose links are then the tools and the daemons. It unpacks the script of make
// install and runs it, so that there is one list of what goes where.
package install
