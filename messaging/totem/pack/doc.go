// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pack packs messages into packets and unpacks them. Small messages share a
// packet, and large ones are fragmented across several.
//
// A payload is a sequence of chunks. A chunk starts with a 32-bit word that has two
// flags (first and last chunk of the message) and a 30-bit length. For a fragment, the
// total message size and the offset follow. Then comes the data. A sender fragments one
// message at a time, so a receiver needs only one [Assembly] per sender. Unfragmented
// messages may appear between the fragments of another message. The offsets prevent
// unrelated fragments from being joined: after a gap, the whole message is dropped.
//
// The package knows nothing about rings. The caller must reset queues and assemblies
// when the configuration changes.
package pack
