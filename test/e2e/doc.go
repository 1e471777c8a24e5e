// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package e2e tests the installed stack on several nodes. The tests check that a cluster forms, that services
// recover, that no service runs twice and that no data is lost.
//
// Most tests run on containers created by package lab, which requires root and systemd-nspawn, and use only the
// operator tools. Every test starts with freshly booted nodes and wiped disks. During a test, an external witness
// samples every node every 50 ms. The test fails if the witness ever sees the floating address, the mount or the
// web server on two nodes.
//
// The tests in rootless_test.go run three nodes on loopback addresses and do not require root.
//
// For comparison, the same tests can run on another stack. $E2E_IMAGE names a directory to overlay on the nodes'
// root instead of the output of make install, $E2E_UNITS lists the units to start, and $E2E_PATIENCE multiplies the
// time limits.
//
// The logs of a failed test are saved in $E2E_LOGS, or in a temporary directory whose name is printed.
package e2e
