// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"encoding/binary"
	"testing"

	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// Incomplete and oversized packets must not accumulate in memory.
func TestPacketReassemblyUsesBoundedMemory(t *testing.T) {
	var a assembly
	part := func(id uint32, index, count byte, size int) []byte {
		b := make([]byte, partHeader+size)
		b[0], b[1], b[2] = byte(auth.Data), index, count
		binary.LittleEndian.PutUint32(b[4:], id)
		return b
	}
	for id := range uint32(2 * maxPartial) {
		for index := range byte(maxParts - 1) {
			if kind, _ := a.add(part(id, index, maxParts, 1000)); kind != 0 {
				t.Fatal("got a packet although one of its parts is missing")
			}
		}
	}
	kept := 0
	for _, p := range a.slots {
		if p != nil {
			for _, piece := range p.parts {
				kept += len(piece)
			}
		}
	}
	if most := maxPartial * wire.MaxPacket; kept > most {
		t.Errorf("%d bytes are kept, %d at most", kept, most)
	}
	for index := range byte(3) {
		kind, packet := a.add(part(5000, index, 3, 20_000))
		if last := index == 2; last != (kind == auth.Data && len(packet) == 60_000) {
			t.Errorf("after part %d: kind %d, %d bytes", index, kind, len(packet))
		}
	}
}
