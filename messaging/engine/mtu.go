// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// These are the sizes of the IP and UDP headers in bytes.
const (
	headers4 = 20 + 8
	headers6 = 40 + 8
)

func headersOf(a netip.Addr) int {
	if a.Is4() {
		return headers4
	}
	return headers6
}

// applyPathMTUs applies the path MTUs that the link monitor has found. From then on, the
// engine splits packets that exceed a path's MTU. Once MTU discovery is complete, the ring
// is also told to create smaller packets, which is cheaper than splitting large ones.
func (e *Engine) applyPathMTUs() {
	if e.cfg.Link.MTU == 0 {
		return
	}
	want, all := e.cfg.Totem.MTU, true
	for id, p := range e.peers {
		for l, to := range p.addrs {
			size, settled := e.links.MTU(id, l)
			p.limit[l] = e.links.SafeMTU(id, l) - headersOf(to.Addr())
			if e.links.Uses(id, l) {
				want, all = min(want, size-headersOf(to.Addr())-auth.Overhead), all && settled
			}
		}
	}
	if all && want != e.ringMTU {
		e.ringMTU = want
		e.cfg.Log.Info("the ring's packet size was adjusted to the path MTU", "bytes", want, "of", e.cfg.Totem.MTU)
		e.reconfigureRing(e.cfg.Totem)
	}
}

// reconfigureRing applies a Totem configuration, with its MTU limited to the path MTU.
func (e *Engine) reconfigureRing(c totem.Config) {
	c.MTU = min(c.MTU, e.ringMTU)
	e.step(&totem.Reconfigure{Config: c})
}

// A packet that exceeds the path MTU is sent in separately encrypted parts. Each part
// starts with this header: kind u8 · index u8 · count u8 · 0 · id u32.
const (
	partHeader = 8
	// maxParts is the maximum number of parts into which one packet is split. maxPartial is the maximum number of
	// partly received packets that are kept for one peer.
	maxParts   = 255
	maxPartial = 64
)

// fragment splits a packet into parts that fit the smallest path MTU.
func (e *Engine) fragment(o *outgoing) [][]byte {
	if o.parts != nil {
		return o.parts
	}
	room := 0
	for id, p := range e.peers {
		for _, n := range p.limit {
			if n != 0 && (room == 0 || n < room) && (o.to == 0 || o.to == id) {
				room = n
			}
		}
	}
	room -= auth.Overhead + partHeader
	if room <= 0 {
		return nil
	}
	count := (len(o.plain) + room - 1) / room
	if count > maxParts {
		return nil
	}
	e.partID++
	for i := range count {
		piece := make([]byte, partHeader, partHeader+room)
		piece[0], piece[1], piece[2] = byte(o.kind), byte(i), byte(count)
		binary.LittleEndian.PutUint32(piece[4:], e.partID)
		piece = append(piece, o.plain[i*room:min((i+1)*room, len(o.plain))]...)
		if sealed := e.seal(auth.Part, o.to, piece); sealed != nil {
			o.parts = append(o.parts, sealed)
		}
	}
	return o.parts
}

// An assembly reassembles the packets that one peer has split into parts. It drops an incomplete
// packet once maxPartial newer packets have begun to arrive.
type assembly struct{ slots [maxPartial]*partial }

type partial struct {
	id      uint32
	kind    auth.Kind
	missing int
	size    int
	parts   [][]byte
	have    [maxParts]bool
}

func (a *assembly) clear() { *a = assembly{} }

// The add method stores one part of a packet. If that part completes the packet, the method returns the packet and
// its kind. Otherwise it returns a kind of 0.
func (a *assembly) add(part []byte) (kind auth.Kind, packet []byte) {
	if len(part) < partHeader {
		return 0, nil
	}
	id, index, count := binary.LittleEndian.Uint32(part[4:]), int(part[1]), int(part[2])
	if index >= count || part[0] != byte(auth.Data) && part[0] != byte(auth.Token) {
		return 0, nil
	}
	slot := &a.slots[id%maxPartial]
	p := *slot
	if p == nil || p.id != id || len(p.parts) != count || p.kind != auth.Kind(part[0]) {
		p = &partial{id: id, kind: auth.Kind(part[0]), missing: count, parts: make([][]byte, count)}
		*slot = p
	}
	if p.have[index] {
		return 0, nil
	}
	p.size += len(part) - partHeader
	if p.size > wire.MaxPacket {
		*slot = nil // only a faulty peer sends a packet this large
		return 0, nil
	}
	p.have[index] = true
	p.parts[index] = slices.Clone(part[partHeader:])
	p.missing--
	if p.missing > 0 {
		return 0, nil
	}
	*slot = nil
	for _, piece := range p.parts {
		packet = append(packet, piece...)
	}
	return p.kind, packet
}

// maxPacketSizeTo returns the size of the largest ring packet that fits the path MTU to a peer on a link.
func (e *Engine) maxPacketSizeTo(id messaging.NodeID, l int) int {
	if p := e.peers[id]; p != nil && p.limit[l] != 0 {
		size, _ := e.links.MTU(id, l)
		return max(size-headersOf(p.addrs[l].Addr())-auth.Overhead, 0)
	}
	return e.cfg.Totem.MTU
}
