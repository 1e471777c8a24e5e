// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package classes lists the agent classes that a node supports and the directories in
// which their agents are installed. The daemon uses the table to run agents. The
// command-line tools use it to list agents when no daemon is running.
package classes
