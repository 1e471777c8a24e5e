// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import "encoding/binary"

// BeatLen is the length of a heartbeat's content without its padding.
const BeatLen = 17

// A Beat is the content of a heartbeat on one link.
type Beat struct {
	// These flags describe how well the sender of the heartbeat receives the recipient's packets on this link. The
	// Hears flag is set if the packets arrive at all. The Well flag is set if, in addition, almost no heartbeats are
	// lost.
	Hears, Well bool
	// Group is set if the sender also receives the recipient's multicast packets on this
	// link.
	Group bool
	// Probe requests an immediate reply.
	Probe bool
	// Deaf warns the recipient that the sender receives few or no packets. The sender sets it
	// for a short time after it has declared all of its peers down, either because of packet
	// loss or because they all fell silent at once.
	Deaf bool
	// Seq is the heartbeat's sequence number on its link. The receiver detects packet loss from gaps in these numbers.
	// A probe has a Seq of 0 if it might exceed the path MTU. The loss of such a probe therefore does not count against
	// the link's quality.
	Seq uint32
	// Stamp is the sender's time in microseconds. In a reply to a probe, the Echo field repeats the
	// probe's Stamp.
	Stamp, Echo uint32
	// Size is the size of the probe packet, including all headers. Ack is the size of
	// the probe that this heartbeat answers, or 0.
	Size, Ack uint16
}

// The flags of a heartbeat.
const (
	flagHears = 1 << iota
	flagWell
	flagProbe
	flagGroup
	flagDeaf
)

// Append encodes a heartbeat: flags u8 · seq u32 · stamp u32 · echo u32 ·
// size u16 · ack u16, little-endian.
func (b Beat) Append(dst []byte) []byte {
	var flags byte
	if b.Hears {
		flags |= flagHears
	}
	if b.Well {
		flags |= flagWell
	}
	if b.Probe {
		flags |= flagProbe
	}
	if b.Group {
		flags |= flagGroup
	}
	if b.Deaf {
		flags |= flagDeaf
	}
	dst = append(dst, flags)
	dst = binary.LittleEndian.AppendUint32(dst, b.Seq)
	dst = binary.LittleEndian.AppendUint32(dst, b.Stamp)
	dst = binary.LittleEndian.AppendUint32(dst, b.Echo)
	dst = binary.LittleEndian.AppendUint16(dst, b.Size)
	return binary.LittleEndian.AppendUint16(dst, b.Ack)
}

// ParseBeat decodes a heartbeat, which may be followed by padding. ok is false if src
// is too short.
func ParseBeat(src []byte) (b Beat, ok bool) {
	if len(src) < BeatLen {
		return Beat{}, false
	}
	b.Hears, b.Well, b.Probe = src[0]&flagHears != 0, src[0]&flagWell != 0, src[0]&flagProbe != 0
	b.Group, b.Deaf = src[0]&flagGroup != 0, src[0]&flagDeaf != 0
	b.Seq = binary.LittleEndian.Uint32(src[1:])
	b.Stamp = binary.LittleEndian.Uint32(src[5:])
	b.Echo = binary.LittleEndian.Uint32(src[9:])
	b.Size = binary.LittleEndian.Uint16(src[13:])
	b.Ack = binary.LittleEndian.Uint16(src[15:])
	return b, true
}
