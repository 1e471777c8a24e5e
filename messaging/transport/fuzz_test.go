// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import "testing"

// FuzzControl parses arbitrary control data. Segment sizes must be positive, and MTUs
// must be in range.
func FuzzControl(f *testing.F) {
	sized := make([]byte, segmentSpace)
	putSegment(sized, 1400)
	f.Add(sized, 9000)
	f.Add([]byte("\x14\x00\x00\x00\x00\x00\x00\x00\x11\x00\x00\x00\x68\x00\x00\x00\x78\x05\x00\x00"), 0)
	f.Add([]byte("\x20\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x0b\x00\x00\x00\x5a\x00\x00\x00\x02\x03\x04\x00\x14\x05\x00\x00\x00\x00\x00\x00"), 1)
	f.Fuzz(func(t *testing.T, oob []byte, whole int) {
		if n := segmentSize(oob, whole); n < 1 {
			t.Fatalf("packets of %d bytes", n)
		}
		senderOfError(oob)
		if size, ok := parseError(oob); size < 0 || size > maxSize || !ok && size > 0 {
			t.Fatalf("a path for %d bytes: %v", size, ok)
		}
	})
}
