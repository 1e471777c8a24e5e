// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package cib defines the interface to the cluster information base (CIB): one XML document in Pacemaker's
// format that is replicated to every node.
//
// Programs get a [Store] from cib/client, or in process from cib/engine. The ring orders all writes, so
// every replica applies the same requests in the same order. A configuration write is acknowledged once it
// is durable on the requesting node and on a majority of the replicas. Changes are published as patchsets.
//
// The packages document, patch, schema, rule, xpath and replica are pure: they use no sockets, clocks or disks.
package cib
