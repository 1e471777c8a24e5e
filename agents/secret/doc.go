// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package secret substitutes the values of secret parameters. The CIB contains lrm:// in
// place of a secret. The real value is in a file that only root can read, with one
// directory per resource and a second file for the MD5 checksum, as cibsecret stores it
// on each node. The package also redacts secrets from agent output, which ends up in the
// journal, the CIB and status displays.
package secret
