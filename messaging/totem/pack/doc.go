// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pack packs messages into packets and unpacks them. Small messages share a
// packet, and large ones are fragmented across several.
//
// The payload of a packet is a sequence of chunks. Each chunk holds a whole message or one fragment of a message.
// A chunk starts with a 32-bit word that contains a 30-bit length and two flags. The flags mark the first and the
// last chunk of a message. In a fragment, the word is followed by the total size of the message and the offset of
// the fragment. The data comes last.
//
// A sender fragments one message at a time, so a receiver needs only one [Assembly] per sender. Unfragmented
// messages may appear between the fragments of another message. The receiver uses the offsets to detect a missing
// fragment, and then drops the whole message.
//
// The package knows nothing about rings. The caller must reset queues and assemblies
// when the configuration changes.
package pack
