// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package nodescript provides the commands with which a test script operates the nodes of a lab. The tests of the Debian
// and RPM packages use them. One script at a time may use a lab.
package nodescript
