// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

// Version is the protocol version of the first release.
//
// Deprecated: Controllers negotiate a version between [Oldest] and [Newest]. See [Speakers.Version].
const Version = 1
