// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibsecret implements the cibsecret tool, which keeps sensitive values out of the configuration by
// storing them on every node in files that only root can read. To send a secret to another node, the tool starts a
// second cibsecret process on that node and writes the secret to the standard input of that process. The secret
// never appears on the command line of the second process.
package cibsecret
