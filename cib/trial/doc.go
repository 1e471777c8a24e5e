// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package trial implements confirmed commits. A trial is a configuration change that the cluster rolls back
// unless somebody confirms it in time. The package is pure: it takes documents and returns documents and
// patchsets.
//
// [Begin] adds a rollback record to the changed configuration, so the change and its record are replicated
// and stored as one write. The record is a cluster property set that older releases ignore. Every
// controller watches the record and applies the patchset from [TakeBack] when the deadline passes, unless a
// client has applied the one from [Confirm] first. Both patchsets apply only to the configuration that they
// were computed from, so exactly one of them takes effect. Only one trial can be pending at a time.
//
// Controllers write with full privileges, so a forged record could bypass ACLs. A record is therefore valid
// only with its seal, an empty ACL role whose ID contains the record's digest. A user who can create that
// role could grant themselves any permission anyway.
package trial
