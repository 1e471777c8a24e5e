// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crm is the crm shell: levels with commands, typed one at a time, in a file or at a
// terminal.
//
// A level is a table of commands. Most of them are carried out by the tool that they stand
// for, so that both answer alike. The configure level holds a copy of the configuration
// (package config), whose objects are written in the language of package grammar; a commit
// merges it with the present one, checks that, shows what the cluster will do (package
// forecast), and sends the difference. The usage line of a command (package synopsis) is its
// help, its completion and the check of its arguments.
package crm
