// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package secret substitutes the values of secret parameters. The CIB contains lrm:// in
// place of a secret, and cibsecret stores the real value on each node. Each resource has a
// directory that only root can read, with one file for the value and another for its MD5
// checksum.
//
// The package also redacts secrets from agent output, which ends up in the journal, the
// CIB and status displays.
package secret
