// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package output implements --output-as, --output-to and the other options of Pacemaker's output library.
//
// A tool calls [Add], and produces either plain text or a [Result], which is the <pacemaker-result> envelope. Front ends
// parse that envelope, so it is written even if the tool fails. This package derives the formats "none", "html" and
// "json" from that output, and applies styles such as --xml-legacy and --text-fancy.
//
// Tables map the elements of the XML result to typed JSON fields, so the two formats cannot disagree and a tool needs no
// code of its own for JSON. A new XML attribute needs a row in a table and in docs/operations/json; the tests check both.
// A command without XML output calls [WriteJSON].
package output
