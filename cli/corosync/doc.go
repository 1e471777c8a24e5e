// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package corosync implements the tools of the messaging layer under corosync's names:
// corosync-quorumtool, corosync-cfgtool, corosync-cmapctl, corosync-cpgtool, corosync-keygen,
// corosync-blackbox, the qdevice and qnetd tools, and corosync itself for -v and -t. Their flags,
// output and exit codes match corosync 3.1.7, because other programs parse them. The package also
// implements quorate doctor.
package corosync
