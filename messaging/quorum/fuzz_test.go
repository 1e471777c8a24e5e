// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"encoding/binary"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// decodeInfo decodes an [Info] from fuzz input. The fields Votes and Expected take four bytes
// each, and the other fields take one byte each. Two bytes are unused, so that the saved inputs keep their meaning.
func decodeInfo(b []byte) Info {
	return Info{
		Votes: binary.LittleEndian.Uint32(b), Expected: binary.LittleEndian.Uint32(b[4:]), Flags: Flags(b[8]),
		Epoch: uint64(b[10]),
	}
}

const infoLen = 12

// FuzzSynced feeds arbitrary Info to a node with arbitrary options. The votes must stay
// within their limits, and the quorum must not be zero.
func FuzzSynced(f *testing.F) {
	say := func(b []byte, what byte, in Info) []byte {
		b = binary.LittleEndian.AppendUint32(append(b, what), in.Votes)
		b = binary.LittleEndian.AppendUint32(b, in.Expected)
		return append(b, byte(in.Flags), 0, byte(in.Epoch), 0)
	}
	f.Add(uint16(0), say(say(nil, 7, Info{Votes: 1, Expected: 3}), 3, Info{Votes: 1, Expected: 3, Epoch: 1}))
	f.Add(uint16(0xffff), say(say(nil, 3, Info{Votes: 1<<32 - 1, Expected: 1<<32 - 1, Flags: FlagQuorate}), 9, Info{}))
	f.Add(uint16(0x30), say(say(nil, 7, Info{Votes: 2, Expected: 3, Flags: FlagDeviceCast}), 0x47, Info{Votes: 0, Epoch: 2}))
	f.Fuzz(func(t *testing.T, options uint16, data []byte) {
		on := func(bit int) bool { return options>>bit&1 != 0 }
		cfg, _ := Config{
			Self: 1, Votes: 1, ExpectedVotes: 1 + uint32(options>>12), TwoNode: on(0), WaitForAll: on(1), AutoTieBreaker: on(2), TieHighest: on(3),
			LastManStanding: on(4), AllowDownscale: on(5), Tracking: on(6),
		}.Normalize()
		if on(7) {
			cfg.Device = Device{Name: "net", Votes: 1, MasterWins: on(8)}
		}
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		for seq := uint64(1); len(data) > infoLen; seq++ {
			what, in := data[0], decodeInfo(data[1:])
			data = data[1+infoLen:]
			members, infos := []messaging.NodeID{1}, map[messaging.NodeID]Info{1: c.Info()}
			for id := messaging.NodeID(2); id <= 4; id++ {
				if what>>(id-1)&1 != 0 {
					members, infos[id] = append(members, id), in
				}
			}
			c.Synced(seq, members, infos)
			switch {
			case what&0x10 != 0:
				c.Update(2, in)
			case what&0x20 != 0:
				c.WindowExpired()
			case what&0x40 != 0:
				c.Left(members[1:])
			case what&0x80 != 0 && c.CheckExpected(in.Expected) == nil:
				c.SetExpected(in.Expected)
			}
			r := c.Result()
			if most := uint32(len(members)+1) * MaxVotes; r.TotalVotes > most || r.ExpectedVotes > maxSum || r.Quorum == 0 {
				t.Fatalf("of %d members: %+v", len(members), r)
			}
		}
	})
}
