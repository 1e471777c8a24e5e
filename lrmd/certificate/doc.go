// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package certificate records why a start, migration or promotion is safe. For each other
// node, a certificate states how the cluster knows that the resource is not running
// there. The package does no I/O.
//
// The DC builds the certificate from the CIB when the start is due, independently of the
// transition graph that requests the start. The controller that executes the start lists
// the nodes it knows, and the executor refuses the start unless the certificate covers
// all of them. A bug in planning or executing a transition therefore causes a refusal
// instead of a resource that is active twice. Certificates do not protect against a
// malicious DC.
//
// The certificate and the node list are passed as operation parameters, which older
// releases ignore.
package certificate
