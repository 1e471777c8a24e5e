// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package rpm tests the RPM packages on booted nodes, in the full tier.
//
// The nodes are Debian machines with Debian's builds of rpm, dnf and zypper, so the tests prove nothing about the
// libraries, policies or packages of an RPM distribution. A package without files stands in for the base system. The
// packages of corosync and Pacemaker are stand-ins too: they hold Debian's real programs, and have the names,
// dependencies and removal scripts of Red Hat's packages. Nothing is installed on the host.
package rpm
