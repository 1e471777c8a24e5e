// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package guard keeps this node's side of the fencing methods that get no answer from their target (ADR 47): the watchdog, SBD,
// and the lease on which a node's trust rests if it can survive its fencing. It announces the node's terms, and makes the
// node honor them. It performs no I/O.
package guard
