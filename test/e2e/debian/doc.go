// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package debian tests installing and removing Quorate: from packages, from the standalone program, and alongside
// or in place of Debian's own cluster software.
//
// Each script in testdata runs on three freshly booted nodes without Quorate, whose only apt sources are
// directories under /srv/apt. Scripts that need Debian's packages run only if $E2E_DEBIAN names a directory to
// download them to. Nothing is installed on the host.
package debian
