// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package compress compresses message bodies.
//
// A compressed (packed) body records its format and its original length. Every node can therefore decompress the
// body, whatever compression settings that node has. The sender might be faulty, so the receiver checks the
// recorded length against a limit. Decompression never allocates or produces more bytes than the recorded length.
package compress
