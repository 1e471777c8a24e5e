// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibsecret implements cibsecret, which keeps sensitive values out of the configuration by
// storing them on every node in files that only root can read. A secret is sent to other nodes on
// the standard input of cibsecret there, never on a command line.
package cibsecret
