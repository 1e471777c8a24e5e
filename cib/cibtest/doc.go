// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cibtest provides an in-memory messaging layer for tests, and a test suite that every
// implementation of cib.Store must pass.
//
//	net := cibtest.NewNet()
//	bus := net.Bus(1, "node1") // a messaging.Bus
//	net.Split([]messaging.NodeID{1}, []messaging.NodeID{2, 3})
//	net.Kill(3)
//
// A [Net] delivers messages and membership changes in the order in which they occur, so all members of a partition
// see the same order.
package cibtest
