// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package auth encrypts and authenticates the packets of the ring. As in
// [crypto/cipher.AEAD], protecting a packet is called sealing, and verifying and
// decrypting it is called opening.
//
// # Keys
//
// The content of the key file is never used directly as a key. Instead, HKDF derives a root key from the file's
// content, the cluster name and the format version. The root key yields the cluster ID that appears in the cleartext
// header. It also yields a new AES-256-GCM key each time that a sender's daemon starts. The time from the daemon's
// start to its exit is called a boot, and is identified by 16 random bytes, the boot ID.
//
// The nonce is a packet counter that only increases during a boot, so a nonce is never reused with the same key. The
// AES key changes every 2³² packets, because the upper half of the counter is an input to the key derivation.
//
// # Replay protection
//
// A receiver tracks each sender's packet counter in a sliding window, so that no packet is accepted twice. In
// addition, the receiver must verify each boot ID. It sends a fresh challenge in a handshake packet, called a
// hello, and the sender must answer that challenge (see [Guard.Hello]). Until the sender has answered, the
// receiver rejects all packets with that boot ID except hellos. An attacker therefore cannot replay packets that
// were captured during earlier boots, even after both nodes restart. No state needs to be stored on disk.
//
// # Versions
//
// A hello lists the protocol versions that its sender supports. All packets from a node
// that has no version in common with this node are rejected; see [Guard.Speaks].
//
// # Order of checks
//
// A receiver first checks a packet's length, magic number, version, cluster ID, recipient, sender and source
// address, and looks up its counter in the replay window. It then verifies the authentication tag. The packet's
// content is not examined until the tag has been verified. Every rejection has a [Reason] and is counted.
//
// All members share one key, so any member could impersonate another member.
//
// The package opens no sockets and knows nothing about the protocols above it.
package auth
