// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package config changes a configuration object by object, as the commands of the crm
// shell's configure level do, and keeps it whole: a resource that goes takes the
// constraints with it that only it had, one that joins a group hands its constraints over,
// and a new name reaches whatever refers to the old one.
//
// A Config is a copy of the cluster's document. Nothing here reaches the cluster; Rebase
// returns the document that a commit is to make. The package is pure.
package config
