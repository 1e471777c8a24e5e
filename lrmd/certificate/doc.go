// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package certificate records why a start, migration or promotion is safe. For each other
// node, a certificate states how the cluster knows that the resource is not running on
// that node. The package does no I/O.
//
// When a start is due, the DC builds the certificate from the CIB, without using the transition graph. The controller
// that executes the start then adds its own list of the cluster's nodes. The executor refuses the start unless the
// certificate covers every node on that list.
//
// This check prevents a bug in planning or executing a transition from starting a resource on a second node.
// Certificates do not protect against a malicious DC.
//
// The certificate and the node list are passed as operation parameters.
package certificate
