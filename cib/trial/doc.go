// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package trial is a commit that the cluster takes back unless somebody confirms it in time.
// It is pure: documents go in, documents and patchsets come out.
//
// [Begin] puts a record into the changed configuration, so that change and record are one
// write, replicated and stored like any other. The record is a set of cluster properties
// that mean nothing to older releases. Every controller watches it and sends [TakeBack]
// when the time is over; a client sends [Confirm] before. Both patchsets fit only while the
// record stands, so exactly one of them takes effect. There is one trial at a time.
//
// Controllers write with all rights. A record therefore counts only with its seal, an empty
// access role named after its digest: whoever may write that could give himself any right.
package trial
