// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package bzip2 writes the bzip2 format, which the standard library can only read.
// Scheduler inputs are stored in this format because existing tools expect it. The
// encoder favors simplicity over compression ratio and uses one Huffman code per block.
package bzip2
