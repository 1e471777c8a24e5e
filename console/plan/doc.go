// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan predicts what a console action would do, without changing the cluster. It
// is pure.
//
// A request is a URL query, such as do=standby&node=node1. [Make] turns the request into
// steps, simulates each step with the scheduler on a copy of the CIB, and describes the
// result. A plan has a digest of the configuration version, the steps and their
// consequences. The code that applies a plan uses the digest to check that the plan is
// still the one that the user saw.
package plan
