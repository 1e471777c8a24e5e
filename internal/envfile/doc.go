// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package envfile reads files of environment variables, such as /etc/default/pacemaker.
//
// Administrators write these files for two readers. Init scripts run them in a shell, whereas systemd has its own
// parser, which allows unquoted spaces and semicolons in a value. [Parse] follows the shell, but also accepts those
// values. It never runs a command.
package envfile
