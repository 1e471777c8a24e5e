// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package wire encodes and decodes the packets of the ring protocol.
//
// Every packet starts with a four-byte header (version, type, flags), followed by a
// fixed little-endian layout.
//
// The decoders handle untrusted input. They never panic, check every count against a
// named limit before allocating, and require node lists to be strictly ascending. They
// require the exact packet length, with two exceptions: the payload of a Mcast fills
// the rest of the packet, and newer nodes may append fields to membership packets.
// Mcast.Payload aliases the input; all other data is copied.
//
// The package defines only the formats, not the rules of the protocol.
package wire
