// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// probeSizes are the packet sizes, including all headers, that are tried if the largest
// size does not get through.
var probeSizes = []int{576, 1280, 1400, 1420, 1440, 1460, 1480, 1492, 1500, 2304, 4352, 8192, 9000, 16384, 32768}

const (
	// FloorMTU is the packet size, including all headers, that every path is assumed to
	// support.
	FloorMTU = 576
	// MaxMTU is the largest supported MTU.
	MaxMTU = 65535
	// baseMTU is the path MTU assumed until a probe is answered.
	baseMTU = 1280

	// searchRounds is the number of rounds in a search for the path MTU. The first round probes only the largest
	// size, which gets through on most paths. Later rounds probe every size above the current path MTU. There are
	// several such rounds because a probe can also be lost for reasons other than its size.
	searchRounds = 4
	// confirmEvery is the number of heartbeat intervals between probes that confirm the
	// current path MTU. An unanswered probe is repeated after two thirds of an interval, up to
	// maxUnanswered times.
	//
	// With these values, a node notices a smaller path MTU within four heartbeat intervals,
	// and starts to split its packets; see [Core.SafeMTU]. Four intervals must be shorter than
	// the token timeout, because a receiver leaves the ring if it misses packets for that
	// long.
	confirmEvery  = 2
	maxUnanswered = 3
	// DefaultProbeEvery is the default interval between searches for a larger path MTU.
	DefaultProbeEvery = 30 * time.Second
)

// probeSizesUpTo returns the packet sizes to probe, up to and including the given maximum.
func probeSizesUpTo(largest int) []int {
	if largest == 0 {
		return nil
	}
	i, _ := slices.BinarySearch(probeSizes, largest)
	return append(slices.Clone(probeSizes[:i]), largest)
}

// pmtu is the path MTU discovery state of one path.
type pmtu struct {
	size    int // largest size believed to get through
	settled bool
	rounds  int           // remaining rounds of the search
	wait    time.Duration // time until the next round or the end of the search
	search  time.Duration // time since the last search
	confirm time.Duration // time since the current size was last probed
	missing int           // unanswered probes of the current size

	// isInFlight is true while the latest MTU probe might still be in transit. An MTU probe is a heartbeat that is
	// padded to the size under test. The flag is cleared when the peer answers that probe or any later probe.
	// While the flag is set, the probe does not count as lost. It might only be waiting in a queue, and sending it
	// again would make the congestion worse.
	isInFlight bool
	sentAt     time.Duration // when the latest padded probe was sent
	isInDoubt  bool          // repeated probes of the current size are overdue
}

// onReply handles the reply to a probe of any size. The sentAt parameter is the time at which the probe was sent.
func (m *pmtu) onReply(sentAt time.Duration) {
	if sentAt >= m.sentAt.Truncate(time.Microsecond) { // Timestamps are whole microseconds.
		m.isInFlight = false
	}
}

func (m *pmtu) setSize(size int) { m.size, m.missing, m.isInDoubt = size, 0, false }

// startSearch starts a search for the path MTU.
func (m *pmtu) startSearch() { m.rounds, m.wait, m.search, m.settled = searchRounds, 0, 0, false }

// sendSearchProbes sends the probes that are due in the search for the path MTU.
func (c *Core) sendSearchProbes(id messaging.NodeID, p *path, step time.Duration, out []Action) []Action {
	m := &p.mtu
	if c.cfg.MTU == 0 || !p.up {
		return out
	}
	m.wait -= step
	m.search += step
	if m.size < c.cfg.MTU && m.settled && m.search >= c.cfg.ProbeEvery {
		m.rounds, m.wait, m.search = 1, 0, 0
	}
	switch {
	case m.wait > 0, m.isInFlight && m.rounds < searchRounds:
	case m.rounds == 0, m.size == c.cfg.MTU:
		m.settled = true
	default:
		for _, size := range c.sizes {
			if size == c.cfg.MTU || size > m.size && m.rounds < searchRounds {
				out = append(out, c.newHeartbeat(id, p, size))
			}
		}
		m.rounds--
		m.wait = c.cfg.interval(p.link)
		out = append(out, c.newHeartbeat(id, p, checkProbeSize))
	}
	return out
}

// probeInterval returns the time between the last periodic probe on a link and the next one.
func (c *Core) probeInterval(p *path) time.Duration {
	if c.cfg.MTU != 0 && p.mtu.missing > 0 {
		return c.cfg.interval(p.link) * 2 / 3
	}
	return confirmEvery * c.cfg.interval(p.link)
}

// dueConfirmationSize returns the size of the next probe if it is time to confirm the current path MTU. Otherwise it
// returns 0.
func (c *Core) dueConfirmationSize(p *path, step time.Duration) int {
	m := &p.mtu
	if c.cfg.MTU == 0 || !p.up {
		return 0
	}
	m.confirm += step
	if m.confirm+c.lead(p, step) < c.probeInterval(p) {
		return 0
	}
	m.confirm = 0
	if m.missing > 1 && m.isInFlight {
		m.isInDoubt = true
		return checkProbeSize
	}
	if m.missing >= maxUnanswered && m.size > c.sizes[0] {
		m.setSize(c.sizes[0])
		m.startSearch()
		return 0
	}
	m.missing++
	return m.size
}

// onProbeReply handles the reply to a probe.
func (c *Core) onProbeReply(p *path, size int) {
	m := &p.mtu
	if c.cfg.MTU == 0 || size < m.size || size > c.cfg.MTU {
		return
	}
	m.setSize(size)
	if size == c.cfg.MTU {
		m.rounds, m.settled = 0, true
	}
}

// TooBig records that packets larger than the given size cannot be sent, as reported by the local kernel or a router.
// The report may be forged, so TooBig also starts a new search for the path MTU.
func (c *Core) TooBig(peer messaging.NodeID, link, size int) {
	p := c.path(peer, link)
	if p == nil || c.cfg.MTU == 0 || size >= p.mtu.size {
		return
	}
	i, _ := slices.BinarySearch(c.sizes, size+1)
	p.mtu.setSize(c.sizes[max(i-1, 0)])
	p.mtu.startSearch()
	p.mtu.wait = c.cfg.interval(link)
}

// MTU returns the path MTU, including all headers, for the given peer and link. It also reports whether the search
// for a larger MTU has finished. The size is 0 if path MTU discovery is disabled.
func (c *Core) MTU(peer messaging.NodeID, link int) (size int, settled bool) {
	p := c.path(peer, link)
	if p == nil || c.cfg.MTU == 0 {
		return 0, true
	}
	return p.mtu.size, p.mtu.settled
}

// SafeMTU returns the largest packet size, including all headers, that should be sent to a peer on a link without
// splitting. The result is normally the path MTU, which is confirmed by periodic probes. If those probes go unanswered,
// the result drops to [FloorMTU], even though the probes might only be delayed. SafeMTU does not wait until the probes
// are certainly lost, because on a slow path that wait can exceed the token timeout.
func (c *Core) SafeMTU(peer messaging.NodeID, link int) int {
	if p := c.path(peer, link); p != nil && p.mtu.isInDoubt {
		return FloorMTU
	}
	size, _ := c.MTU(peer, link)
	return size
}
