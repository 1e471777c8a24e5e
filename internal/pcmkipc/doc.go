// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package pcmkipc implements the framing of Pacemaker's IPC on top of package qb. A message consists of a header of 40
// bytes, an XML document and a zero byte.
//
// The header has two layouts, which both call themselves version 1. Pacemaker 2.1 and 3.0.0 send each message in one
// piece. Pacemaker 3.0.1 and later split long messages into parts. A [Conn] answers in the layout of the client's first
// request. The requests that Quorate serves are short, so it refuses compressed requests and requests in several parts.
package pcmkipc
