// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import "time"

// Faults describes the packet loss, delay and other faults of a network. Probabilities are per
// packet.
type Faults struct {
	Loss      float64
	Duplicate float64
	// MinDelay and MaxDelay are the range of the normal delay. Packets with different
	// delays can overtake each other.
	MinDelay, MaxDelay time.Duration
	// The Late field is the probability that a packet gets an extra delay. LateBy is the maximum
	// extra delay.
	Late   float64
	LateBy time.Duration
	// The Corrupt field is the probability that a packet is damaged: it has bits flipped, is
	// truncated or gets extra bytes.
	Corrupt float64
	// MaxSize, if set, is the size above which packets are dropped.
	MaxSize int
	// Rate, if set, is how many bytes per second each host can receive. A packet that
	// would be queued for longer than MaxWait is dropped.
	Rate    int
	MaxWait time.Duration
}

// A Network connects the hosts numbered 0 to n−1.
type Network struct {
	world  *World
	hosts  []*Host
	cut    [][]bool
	faults Faults
	busy   []time.Duration // the time until which each host's link is busy
	// Recv is called on the receiving host for each packet.
	Recv func(from, to int, packet []byte)
	// Drop, if set, is called for each packet. If it returns true, the packet is dropped.
	// Tests use it to drop specific packets.
	Drop func(from, to int, packet []byte) bool
	// Sent and Lost count the packets that were sent and dropped.
	Sent, Lost uint64
}

// NewNetwork returns a network that connects the hosts.
func NewNetwork(w *World, hosts []*Host) *Network {
	n := &Network{world: w, hosts: hosts, cut: make([][]bool, len(hosts)), busy: make([]time.Duration, len(hosts))}
	for i := range n.cut {
		n.cut[i] = make([]bool, len(hosts))
	}
	return n
}

// SetFaults sets the faults that apply to packets sent from now on.
func (n *Network) SetFaults(f Faults) { n.faults = f }

// Send sends a packet from one host to another.
func (n *Network) Send(from, to int, packet []byte) {
	n.Sent++
	if n.cut[from][to] || (n.faults.MaxSize > 0 && len(packet) > n.faults.MaxSize) ||
		n.world.Chance(n.faults.Loss) || (n.Drop != nil && n.Drop(from, to, packet)) {
		n.Lost++
		return
	}
	if n.world.Chance(n.faults.Corrupt) {
		packet = n.corrupt(packet)
	}
	n.scheduleDelivery(from, to, packet)
	if n.world.Chance(n.faults.Duplicate) {
		n.scheduleDelivery(from, to, packet)
	}
}

func (n *Network) scheduleDelivery(from, to int, packet []byte) {
	d := n.world.Between(n.faults.MinDelay, n.faults.MaxDelay)
	if n.world.Chance(n.faults.Late) {
		d += n.world.Between(0, n.faults.LateBy)
	}
	if n.faults.Rate > 0 {
		wait := max(n.busy[to]-n.world.Now(), 0)
		if wait > n.faults.MaxWait {
			n.Lost++
			return
		}
		n.busy[to] = n.world.Now() + wait + time.Duration(len(packet))*time.Second/time.Duration(n.faults.Rate)
		d += wait
	}
	n.world.After(d, func() {
		if n.cut[from][to] {
			n.Lost++
			return
		}
		n.hosts[to].Do(func() { n.Recv(from, to, packet) })
	})
}

// corrupt returns a corrupted copy of a packet.
func (n *Network) corrupt(packet []byte) []byte {
	r := n.world.Rand()
	b := append([]byte(nil), packet...)
	switch r.IntN(6) {
	case 0:
		return b[:r.IntN(len(b)+1)]
	case 1:
		return append(b, make([]byte, 1+r.IntN(40))...)
	}
	for range 1 + r.IntN(4) {
		if len(b) > 0 {
			b[r.IntN(len(b))] ^= 1 << r.IntN(8)
		}
	}
	return b
}

// Cut blocks or unblocks the packets in one direction.
func (n *Network) Cut(from, to int, closed bool) { n.cut[from][to] = closed }

// The Passes method reports whether packets can get from the first host to the second.
func (n *Network) Passes(from, to int) bool { return !n.cut[from][to] }

// Reachable reports whether packets can pass in both directions.
func (n *Network) Reachable(a, b int) bool { return !n.cut[a][b] && !n.cut[b][a] }

// Partition splits the network. Hosts a and b can communicate only if side[a] == side[b].
func (n *Network) Partition(side []int) {
	for a := range n.cut {
		for b := range n.cut {
			n.cut[a][b] = side[a] != side[b]
		}
	}
}

// Heal removes all cuts and partitions.
func (n *Network) Heal() {
	for a := range n.cut {
		clear(n.cut[a])
	}
}
