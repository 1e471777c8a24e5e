// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan predicts what a console action would do, without changing the cluster. It
// does no I/O.
//
// A request is a URL query, such as do=standby&node=node1. [Make] turns the request into
// steps, simulates each step by running the scheduler on a copy of the CIB, and describes
// the result.
//
// Each plan has a digest that covers the configuration version, the steps and their
// consequences. Before a plan is applied, the digest is checked to ensure that the plan
// has not changed since the user saw it.
package plan
