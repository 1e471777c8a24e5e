// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package peertools compares Quorate's command-line tools with corosync's, by exit code and output.
// It runs the tools with every flag in three situations: with all nodes up, without quorum, and
// with the daemon stopped. The package also runs corosync-qdevice against Quorate's qnetd, and Pacemaker's daemons on
// Quorate's messagingd.
//
//	make test-release SUITE=corosync
//
// The tests run only in the full tier. They download Debian's packages, and overlay them on the machines' root file
// system (see test/e2e/lab).
package peertools
