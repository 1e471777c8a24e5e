// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package transport

import "net/netip"

// A Packet is a datagram that has been received. The Group field is true if the packet arrived by
// multicast. The Data slice is valid only until Handler.Receive returns.
type Packet struct {
	Link  int
	Group bool
	Src   netip.AddrPort
	Data  []byte
}

// A Datagram is a packet to send on a link. If the To field is the zero address, the
// packet goes to the link's multicast group.
type Datagram struct {
	Link int
	To   netip.AddrPort
	Data []byte
}

// A Handler receives packets and errors. Its methods are called from one goroutine per
// socket and must not block on the network.
type Handler interface {
	Receive(batch []Packet)
	// Refused is called when a "port unreachable" error arrives from dst.
	Refused(link int, dst netip.Addr)
	// TooBig reports that the local kernel or a router drops packets to dst if they exceed
	// the given size. The size includes all headers.
	TooBig(link int, dst netip.Addr, size int)
}

// A Wire carries packets. Send must be called from a single goroutine.
type Wire interface {
	Send(batch []Datagram)
	Stats() Stats
	Close() error
}

// A Rewirer is a Wire whose links can change while it runs. Its methods must be called
// from the goroutine that calls Send.
type Rewirer interface {
	Wire
	// Stage prepares the given links for a later call of Switch. It opens the links that are not open yet, and
	// starts receiving on them. It closes the links that are neither in the list nor used for sending. If Stage
	// fails, it closes all links that it has just opened.
	Stage(links []LinkConfig) error
	// Switch starts sending on the given links. Each link must already be in use, or must have been opened by
	// Stage. The links that were used before the call keep receiving.
	Switch(links []LinkConfig)
	// Retire closes all links that are not in use.
	Retire() error
}

// Stats holds the packet counters of a [Wire], which start at zero when the Wire is opened.
type Stats struct {
	TxPackets, TxBytes, TxErrors uint64
	RxPackets, RxBytes, RxErrors uint64
	// Failed counts the send errors on each path. Paths without errors are omitted.
	Failed map[Path]Failures
}

// A Path is a link and a destination.
type Path struct {
	Link int
	To   netip.AddrPort
}

// Failures counts the send errors on one path: packets that the kernel rejected as too
// big, packets that it rejected for another reason, and sends that were retried.
type Failures struct{ TooBig, Lost, Retried uint64 }
