// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package msgpack decodes messages from other nodes. Time and memory use are proportional
// to the size of the input, because no length or count is trusted until the input is
// known to contain that much data.
package msgpack
