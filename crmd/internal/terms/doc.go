// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package terms keeps track of the promises on which watchdog and SBD fencing rest (ADR 47). Those methods get no answer
// from their target, so they need the target's word that it will reset itself.
//
// Only a node announces its own terms. It records on disk whom it is about to tell, and honors those terms until each such
// node has stored weaker ones or has forgotten them. Every stored copy is therefore safe, however old it is. A node
// without such a record presumes that it has told every node.
//
// The package is pure, and not safe for concurrent use.
package terms
