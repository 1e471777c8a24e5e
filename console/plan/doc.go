// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package plan works out what an action would do before anything is done. It is pure.
//
// A request is a URL query, such as do=standby&node=node1. [Make] turns it into steps, simulates
// each with the scheduler on a copy of the CIB, and describes the result. The plan's digest covers
// the configuration version, the steps and their consequences, so the code that applies a plan can
// check that it is still the one that the user saw.
package plan
