// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package shell implements the crm shell. Its commands are grouped into levels, and are read
// from the command line, a file or a terminal.
//
// A level is a table of commands. Most commands run the equivalent tool, such as
// crm_resource, so that the command and the tool give the same results. A command's usage
// line (package synopsis) drives its help, its completion and the validation of its
// arguments.
//
// The configure level edits a copy of the configuration (package config), whose objects
// are written in the crm language (package grammar). A commit merges the copy with the
// current configuration, checks the result, shows what the cluster will do (package
// forecast), and sends the difference as a patch.
package shell
