// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package backup saves and restores the configuration of a node and its cluster.
//
// A backup is a tar archive, compressed with gzip, that holds the cluster's configuration and the files that a node
// needs to join the cluster. A restore has three stages. It validates the whole archive, then compares the archive
// with the node ([Prepare]), and applies the differences once the caller has shown them ([Restore.Apply]). If a step
// fails, the earlier ones are rolled back.
//
// A restore never brings back the CIB's identity, term or version numbers. In a running cluster, it is an ordinary
// configuration change. On a node that has no CIB, it creates one with the lowest version. An old backup therefore
// cannot outrank a CIB that has acknowledged writes.
package backup
