// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package auth encrypts and authenticates the packets of the ring. As in
// [crypto/cipher.AEAD], protecting a packet is called sealing, and verifying and
// decrypting it is called opening.
//
// # Keys
//
// The content of the key file is never used directly as a key. Instead, HKDF derives a root key from the file's
// content, the cluster name and the format version. Two things are derived from the root key: the cluster ID in
// the cleartext header, and a separate AES-256-GCM key for each boot of each sender. A boot is one run of the
// daemon, identified by 16 random bytes. The nonce is a per-boot packet counter, so a nonce is never reused with
// the same key. The AES key changes every 2³² packets, because the upper half of the counter is an input to the
// key derivation.
//
// # Replay protection
//
// A receiver keeps a sliding window over each sender's packet counter, so that no packet is accepted twice. The
// receiver trusts a boot ID only after the sender has answered a challenge that the receiver's current process
// generated (see [Guard.Hello]). Until then, the only packets with that boot ID that the receiver opens are hellos
// (handshake packets). An attacker therefore cannot replay packets that were captured during earlier boots, even
// after both nodes restart, and no state needs to be stored on disk.
//
// # Versions
//
// A hello lists the protocol versions that its sender supports. All packets from a node
// that has no version in common with this node are rejected; see [Guard.Speaks].
//
// # Order of checks
//
// The length, magic number, version, cluster ID, recipient, sender, source address and
// replay window are checked first, then the authentication tag. The content is not
// examined before that. Every rejection has a [Reason] and is counted.
//
// All members share one key, so any member could impersonate another member.
//
// The package opens no sockets and knows nothing about the protocols above it.
package auth
