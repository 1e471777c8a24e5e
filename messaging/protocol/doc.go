// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package protocol defines the versions of the messaging protocol and how nodes of
// different releases negotiate one.
//
// A single version number covers everything that nodes exchange: the ring's packets and their contents (groups,
// votes, synchronization and reload). Each release supports a range of versions. Nodes exchange their ranges in
// the handshake, and two nodes with no version in common do not communicate. When a new ring forms, the members
// use Totem's commit token to find out which versions they all support. The ring uses the highest of those
// versions.
//
// It is enough to check compatibility between pairs of nodes. If every two version ranges overlap, some version lies
// in all of the ranges, so the whole ring can use that version.
//
// Some formats must be readable before a version has been negotiated: the packet header of package auth, hello
// packets, heartbeats, JOIN messages, merge detect messages and the commit token. The only permitted change to
// these formats is to append fields, which older nodes ignore.
package protocol
