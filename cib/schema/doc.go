// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package schema validates a CIB against Pacemaker's schemas, pacemaker-1.0 to 4.0, and upgrades older CIBs
// to newer schemas.
//
// All schemas are described by one table, the vocabulary, which lists each element's attributes and
// children with the versions that allow them. Rules that do not fit the table are in special.go. [Validate]
// uses the schema that the CIB names. It checks nesting, required and forbidden attributes, the syntax of
// values (scores, booleans, enumerations and IDs), that IDs are unique, and that references resolve. It
// does not check the status section, which the cluster maintains.
//
// [Upgrade] moves a CIB through the schemas in order. Most versions only add to their predecessor. Three
// transformations (from 1.3, 2.10 and 3.10) replace constructs that the next major version dropped. A
// transformation runs only if the CIB needs it, so a CIB that uses nothing obsolete stays as it is.
//
// [Advise] reports dangling references that the schemas allow.
//
// The package is pure. Its tests compare it with Pacemaker's schemas and tools if environment variables
// give their locations.
package schema
