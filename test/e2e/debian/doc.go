// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package debian tests how Quorate arrives on a machine and leaves it: packages, the
// program by itself, and Debian's own cluster software beside or before it.
//
// Each script in testdata is typed on three freshly booted nodes that have nothing of
// Quorate, and whose apt knows only folders below /srv/apt. Scripts that need Debian's
// packages run where E2E_DEBIAN names a folder to download them into; nothing is
// installed on this machine.
package debian
