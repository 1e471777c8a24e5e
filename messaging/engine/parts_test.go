// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/quorate/quorate/messaging/auth"
)

// checkReassembly splits the data argument into length-prefixed parts, and reassembles packets from those parts.
// It checks that the packets together contain no more bytes than the parts did.
func checkReassembly(t testing.TB, data []byte) {
	t.Helper()
	var a assembly
	in, out := 0, 0
	for len(data) > 0 {
		n := min(int(data[0]), len(data)-1)
		part := data[1 : 1+n]
		data = data[1+n:]
		in += max(n-partHeader, 0)
		kind, packet := a.add(part)
		if kind == 0 && packet != nil || kind != 0 && kind != auth.Data && kind != auth.Token {
			t.Fatalf("a packet of kind %d with %d bytes", kind, len(packet))
		}
		if kind != 0 && !bytes.HasSuffix(packet, part[partHeader:]) && part[1]+1 == part[2] {
			t.Fatalf("the last part %x is not at the end of %x", part, packet)
		}
		out += len(packet)
	}
	if out > in {
		t.Fatalf("got %d bytes from %d bytes of input", out, in)
	}
}

// partSeeds returns three seed inputs: a packet in two parts, the same parts out of order,
// and a packet in one part.
func partSeeds() (out [][]byte) {
	part := func(index, count byte, id uint32, text string) []byte {
		b := []byte{byte(partHeader + len(text)), byte(auth.Data), index, count, 0}
		return append(binary.LittleEndian.AppendUint32(b, id), text...)
	}
	first, second := part(0, 2, 7, "abc"), part(1, 2, 7, "d")
	return [][]byte{append(bytes.Clone(first), second...), append(bytes.Clone(second), first...), part(0, 1, 7+maxPartial, "x")}
}

func FuzzParts(f *testing.F) {
	for _, s := range partSeeds() {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkReassembly(t, data) })
}
