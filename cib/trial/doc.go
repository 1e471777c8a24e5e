// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package trial implements confirmed commits. A trial is a configuration change that the cluster rolls back
// unless somebody confirms it in time. The package is pure: it takes documents and returns documents and
// patchsets.
//
// [Begin] adds a rollback record to the changed configuration, so the change and its record are replicated and
// stored as one write. The record is a cluster property set. A client confirms the
// change by applying the patchset that [Confirm] returns. If the deadline passes first, the controllers, which all
// watch the record, apply the patchset that [TakeBack] returns. Each patchset is valid only for the configuration
// that it was computed from, so exactly one of the two takes effect. Only one trial can be pending at a time.
//
// A rollback never overwrites a later change. To keep the rollback possible, the CIB daemon refuses the writes for
// which [Obstacles] names an object.
//
// Controllers write with full privileges, so a user could bypass ACLs by forging a rollback record. To prevent
// that, a record is valid only if the configuration also has a matching seal. The seal is an empty ACL role whose
// ID contains the record's digest. Only a user who may create ACL roles can forge a seal, and such a user can
// already obtain any permission.
package trial
