// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package hazard holds the table of rules that protect the guarantees against a configuration or a change that would
// defeat them. The package is pure.
//
// [Check] applies the table to a write. The node that receives the write calls it, whichever client sent the write,
// and so do the tools when they work on a file. The other replicas do not repeat the check, so releases with different
// tables can share a cluster. The controllers' own writes are not checked.
//
// A write is refused only for a hazard that it introduces, so a stored CIB always opens and can be repaired. [Find]
// lists the hazards that a CIB already has. The code that would use such a setting must avoid it, and the health check
// reports it.
//
// An administrator waives a rule by listing RULE or RULE:OBJECT in the cluster option waived-rules. A waived hazard is
// neither refused nor listed, and [ProtectionsOff] reports the waiver.
//
// To add a rule, add a [rule] to the list of its subject, and a row to docs/operations/refusals.md. A rule must tolerate
// a document that is not valid, because it runs before the schema is checked. If it reads all resources, say which
// elements it depends on, so that other writes skip it.
package hazard
