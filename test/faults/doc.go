// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package faults tests real daemons on several nodes under network and process faults.
// Each node is a network namespace whose TAP devices are connected to a software switch
// (package hub). The switch drops, delays, corrupts and duplicates frames, as determined
// by a random seed. The tests also kill, stop, freeze, starve and flood the daemons. They
// check the result by looking at what the daemons delivered to their clients (package
// judge) and at what the tools report. The tests need root and are skipped without it.
//
// A few tests always run. The others run only in the release tier:
//
//	make test-release SUITE=faults
//
// QUORATE_FAULTS_SEED sets the seed of the switch. A failed test saves the logs, the most
// recent frames and a packet capture in $E2E_LOGS, or in a temporary directory whose name
// it prints.
//
// docs/design/messaging-faults.md lists the faults and the test for each. The comment of
// each test gives the fault's ID in that document, such as N12.
package faults
