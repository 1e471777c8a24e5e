// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"crypto/sha256"
	"testing"
	"time"
)

// sealedBlock returns a block that starts with b and has a valid checksum.
func sealedBlock(b []byte) []byte {
	out := make([]byte, BlockSize)
	copy(out[:BlockSize-sumSize], b)
	sum := sha256.Sum256(out[:BlockSize-sumSize])
	copy(out[BlockSize-sumSize:], sum[:sumSize])
	return out
}

// encodeTrimmed encodes a record as a block, and strips the padding and the checksum.
func encodeTrimmed(r *record, cluster string) []byte {
	return bytes.TrimRight(r.encode(cluster)[:BlockSize-sumSize], "\x00")
}

// FuzzDecode checks that every accepted block encodes back to the same bytes.
func FuzzDecode(f *testing.F) {
	f.Add(encodeTrimmed(&record{Kind: kindLeader, Node: 1, Lead: true, Members: bitmap{3}}, "c"))
	f.Add(encodeTrimmed(&record{Kind: kindSlot, Node: 1 << 20}, "d"))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		b = sealedBlock(b)
		r, ok, err := decode(b, kindLeader, "c")
		if ok && (err != nil || !bytes.Equal(r.encode("c"), b)) {
			t.Fatalf("%+v, %v", r, err)
		}
	})
}

// FuzzRead makes a node read arbitrary disk blocks. Every block carries the correct cluster name. The fuzz input
// is a list of entries, and each entry has four parts: the time since the last read, a block number, a length and
// a record.
func FuzzRead(f *testing.F) {
	put := func(b []byte, block byte, r *record) []byte {
		says := encodeTrimmed(r, "c")[recordAt:]
		return append(append(b, 50, block, byte(len(says))), says...)
	}
	lead := put(nil, leaderBlock, &record{Kind: kindLeader, Node: 2, Boot: 7, Seq: 1, Term: 1, Lead: true, RingRep: 1, RingSeq: 4, Members: bitmap{3}})
	f.Add(put(lead, firstSlot+1, &record{Kind: kindSlot, Pass: true, Node: 2, Boot: 7, Seq: 2, RingRep: 1, RingSeq: 4, Members: bitmap{3}}))
	f.Add(put(nil, leaderBlock, &record{Kind: kindLeader, Node: 1, Boot: 9, Seq: 1<<64 - 1, Term: 1<<64 - 1}))
	blocks, head := make([]byte, (firstSlot+2)*BlockSize), Header("c")[:recordAt]
	f.Fuzz(func(t *testing.T, data []byte) {
		clear(blocks)
		c := New(Config{Node: 1, Nodes: []uint32{1, 2}, Cluster: "c", Boot: 9})
		c.Step(0, &Ring{Rep: 1, Seq: 4, Members: []uint32{1, 2}})
		now := time.Second
		for range 12 {
			if len(data) < 3 {
				break
			}
			wait, block, n := time.Duration(data[0])*10*time.Millisecond, int(data[1])%(firstSlot+2), min(int(data[2]), len(data)-3)
			now += wait
			copy(blocks[block*BlockSize:], sealedBlock(append(bytes.Clone(head), data[3:3+n]...)))
			data = data[3+n:]
			for _, a := range c.Step(now, &Read{Start: now, Blocks: blocks}) {
				w, ok := a.(*Write)
				if !ok {
					continue
				}
				if w.Block != leaderBlock && w.Block != firstSlot {
					t.Fatalf("node 1 writes block %d", w.Block)
				}
				copy(blocks[w.Block*BlockSize:], w.Data)
				c.Step(now, &Wrote{Write: w, Start: now})
			}
			if at, ok := c.Deadline(); ok && at <= now {
				t.Fatalf("at %v the next step is due at %v", now, at)
			}
		}
	})
}

// recordAt is where a block's record begins.
const recordAt = len(magic) + nameSize
