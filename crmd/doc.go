// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package crmd defines the interface of the controller, which is the cluster resource manager. The controllers of
// all nodes elect a designated controller (DC). The DC integrates joining nodes, records their state in the CIB,
// runs the scheduler, passes the resulting graph to the transition engine, and fences lost nodes.
package crmd
