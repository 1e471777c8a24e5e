// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package config edits a cluster configuration one object at a time, as the configure level of the
// crm shell does, and keeps references consistent. Deleting a resource deletes the constraints that
// depend on it, adding a resource to a group transfers its constraints to the group, and renaming
// an object updates all references to it.
//
// A Config is a private copy of the CIB. The package is pure and never contacts the cluster:
// [Config.Rebase] returns the document that a commit should write.
package config
