// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package disk stores one node's CIB in a directory.
//
// cib.xml contains the document without its status. Its last line is a comment with the SHA-256 digest of
// everything before it, so the document and its digest always change together. The file is replaced by
// writing and syncing a new file, renaming it and syncing the directory. After a power loss, either the old
// or the new file is therefore intact. The previous file is kept as cib-N.raw, up to a limit.
//
// Between two such writes, [Store.Add] appends each change to a log (changes-N.log), at a cost proportional
// to the size of the change. The first record after a new cib.xml contains that file's digest, which tells
// [Store.Load] which records to replay.
//
// [Store.Load] never fails. It moves a damaged file aside and falls back to the newest undamaged cib-N.raw,
// or else to no document, and reports what it did. It accepts a CIB without a digest, such as one that an
// administrator or Pacemaker wrote.
//
// The package knows nothing about replication. A Store is not safe for concurrent use.
package disk
