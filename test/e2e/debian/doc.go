// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package debian tests installing and removing Quorate. It covers installation from
// packages and from the standalone program, both alongside and in place of Debian's own
// cluster software.
//
// Each script in testdata runs on three freshly booted nodes without Quorate. The nodes'
// only apt sources are directories under /srv/apt. The test downloads Debian's packages,
// but installs nothing on the host.
package debian
