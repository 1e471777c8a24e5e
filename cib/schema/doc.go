// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package schema validates a CIB against Pacemaker's schemas, pacemaker-1.0 to 4.0, and upgrades older CIBs
// to newer schemas.
//
// One table, in vocabulary.go, describes all schemas. The table lists the attributes and children of each element,
// together with the schema versions that allow them. Rules that the table cannot express are in special.go.
//
// [Validate] uses the schema that the CIB names. It checks the nesting of elements, required and forbidden
// attributes, and the syntax of values (scores, booleans, enumerations and IDs). It also checks that IDs are
// unique and that references resolve. It does not check the status section, which the cluster maintains.
//
// [Upgrade] upgrades a CIB one schema version at a time. Most versions only add features, so the CIB needs no
// change. Three upgrades (from 1.3, 2.10 and 3.10) are transformations, which replace the constructs that the next
// major version dropped. A transformation runs only if the CIB needs it, so a CIB without obsolete constructs
// keeps its content. An obsolete setting keeps its effective value, including the rule and the precedence under
// which it applied.
//
// [Advise] reports dangling references that the schemas allow.
//
// The package is pure. Its tests compare it with Pacemaker's schemas and tools if environment variables
// give their locations.
package schema
