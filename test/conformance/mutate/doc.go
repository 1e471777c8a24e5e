// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package mutate makes random changes to a CIB, imitating administrators, failures and the passage
// of time. For example, it takes nodes offline, changes options, adds constraints, makes operations
// fail, revokes tickets and breaks references.
//
// Mutate makes a few changes based on a seed. Each change uses its own random generator, so one
// change can be omitted with little effect on the others. This is how a failing state is minimized.
// The same CIB, seed and time always produce the same result.
//
// The results are meant to validate against pacemaker-3.0 and later schemas, although they often
// make no sense as a configuration.
package mutate
