// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package certificate is the record of why a start, migration or promotion is safe: for each other node, how it is
// known that the resource does not run there. It is pure.
//
// The DC makes it from the CIB when the start is due, without the graph that asks for the
// start. The controller that carries the start out names the nodes that it knows, and the
// executor refuses unless each has a ground. So a fault in planning or in carrying a plan
// out ends in a refusal, not in two holders. It is no defence against a DC that lies.
//
// Both travel as parameters of the operation, which releases without certificates pass over.
package certificate
