// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibsecret implements cibsecret, which keeps sensitive values out of the
// configuration by storing them on every node in files that only root can read. To send a
// secret to another node, it runs cibsecret on that node and writes the secret to its
// standard input. A secret is never passed to that program on the command line.
package cibsecret
