// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

// Protocol is the protocol version of the first release.
//
// Deprecated: Replicas negotiate a version between [Oldest] and [Newest].
const Protocol = 1
