// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package compress compresses message bodies.
//
// A compressed (packed) body records its format and its original length, so every node can decompress the body
// regardless of the node's own compression settings. Because the sender might be faulty, the recorded length is
// checked against a limit, and decompression never allocates or produces more bytes than the recorded length.
package compress
