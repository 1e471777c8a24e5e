// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qnet implements the wire protocol between an arbitration client and an
// arbitration server. It is the protocol of corosync-qdevice and corosync-qnetd, so
// either side can be corosync's.
//
// A message is a header (a 16-bit type and the 32-bit length of the rest) followed by
// options (a 16-bit type, a 16-bit length and the value). All numbers are big-endian,
// and unknown options are skipped. The transport is TCP. After the first exchange
// (PREINIT), the client may request TLS (STARTTLS), and the next byte is then part of
// the TLS handshake.
//
// The package only encodes and decodes messages.
package qnet
