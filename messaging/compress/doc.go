// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package compress compresses message bodies.
//
// A compressed (packed) body records its format and its original length, so every node
// can read it regardless of its own configuration. The sender may be faulty, so the
// stated length is checked against a limit, and no more than that is allocated or
// decompressed.
package compress
