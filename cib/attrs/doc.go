// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package attrs reads and updates node attributes in the CIB.
//
// A permanent attribute is an nvpair below the node in the nodes section. A transient attribute is an
// nvpair below the node's node_state in the status section. Cluster options, defaults and tickets are
// nvpairs too. [Find] and [Place] locate and create all of these.
//
// A [Table] holds the attribute state that is not in the document: values that are waiting for their
// dampening delay, private values, which are never written to the document, and the dampening delay of each
// attribute. The table is part of the replicated state, so every replica applies the same updates in the
// same order.
//
// The package is pure. An update returns the timers that the caller must start.
package attrs
