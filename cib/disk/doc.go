// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package disk stores one node's CIB in a directory.
//
// cib.xml contains the document without its status. Its last line is a comment with the SHA-256 digest of
// everything before it, so the document and its digest always change together. The file is replaced by
// writing and syncing a new file, renaming it and syncing the directory. After a power loss, either the old
// or the new file is therefore intact. The previous file is kept as cib-N.raw, up to a limit.
//
// cib.xml is not rewritten for every change. Instead, [Store.Add] appends each change to a log (changes-N.log), at
// a cost proportional to the size of the change. After cib.xml has been rewritten, the next log record contains
// the digest of the new file. [Store.Load] uses that digest to find the records that it must replay.
//
// [Store.Load] never fails. If cib.xml is damaged, Load moves the file aside and uses the newest undamaged backup
// (cib-N.raw). If there is no usable backup, Load returns no document. In both cases it reports what it did. Load
// accepts a CIB file without a digest, such as a file that an administrator or Pacemaker wrote.
//
// [Store.Scrub] removes the clear text of stashed secrets from the backups and the log.
//
// The package knows nothing about replication. A Store is not safe for concurrent use.
package disk
