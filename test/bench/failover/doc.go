// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package failover measures how long an address takes to move after each kind of node failure, with the default timers
// and with a token timeout of 30 s. It boots lab nodes with Quorate and with Debian's corosync and Pacemaker in turn, and gives both the same
// configuration and the same fence device. It needs root, and downloads Debian's packages once.
//
//	go test ./test/bench/failover -run '^$' -bench . -benchtime 1x -timeout 1h
package failover
