// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pengine defines the interface of the policy engine (the scheduler). From the
// configuration and status in the CIB, the engine decides where each resource should run and
// computes the transition graph that gets the cluster there. The computation is a pure function
// that uses no clock, I/O or randomness.
package pengine
