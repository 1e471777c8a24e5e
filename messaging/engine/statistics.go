// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/transport"
)

const statsPrefix = "stats."

// maxSchedMisses is the number of scheduling delays that stats.schedmiss lists.
const maxSchedMisses = 10

// A schedMiss records that this process was not scheduled for so long that a warning was logged.
type schedMiss struct {
	at    time.Time
	delay time.Duration
}

// recordSchedMiss adds a scheduling delay to the front of the list of recent delays.
func (e *Engine) recordSchedMiss(delay time.Duration) {
	e.schedMisses = slices.Insert(e.schedMisses, 0, schedMiss{e.cfg.Clock.Wall(), delay})
	e.schedMisses = e.schedMisses[:min(len(e.schedMisses), maxSchedMisses)]
}

// A statistic is one named value in corosync's statistics map. If the counter field is true,
// clearing the statistics resets the value.
type statistic struct {
	key     string
	bits    int
	value   uint64
	counter bool
}

// statEntries returns the statistics that have the given prefix, and some others. It skips most links and clients
// for a long prefix, because libcmap reads the keys one by one.
func (e *Engine) statEntries(prefix string) []messaging.CmapEntry {
	var out []messaging.CmapEntry
	for _, s := range e.statistics(prefix) {
		v := s.value
		if s.counter {
			v -= min(v, e.cleared[s.key])
		}
		out = append(out, cmap.Uint(s.key, s.bits, v))
	}
	for i, m := range e.schedMisses {
		out = append(out, delayEntries(fmt.Sprintf("stats.schedmiss.%d.", i), m.at, m.delay)...)
	}
	out = append(out, e.gapEntries()...)
	out = append(out, e.pauseEntries()...)
	out = append(out, e.clientEntries(prefix)...)
	slices.SortFunc(out, func(x, y messaging.CmapEntry) int { return strings.Compare(x.Key, y.Key) })
	return out
}

// delayEntries formats a delay like an entry of corosync's stats.schedmiss.
func delayEntries(key string, at time.Time, delay time.Duration) []messaging.CmapEntry {
	return []messaging.CmapEntry{
		cmap.Uint(key+"timestamp", 64, uint64(max(at.UnixMilli(), 0))),
		{Key: key + "delay", Type: "flt", Value: strconv.FormatFloat(float64(delay.Milliseconds()), 'f', 6, 64)},
	}
}

func (e *Engine) statistics(prefix string) []statistic {
	s := e.core.Stats()
	var out []statistic
	for key, v := range map[string]uint64{
		"srp.orf_token_rx": s.TokensReceived,
		"srp.mcast_tx":     s.McastSent,
		"srp.mcast_rx":     s.McastReceived,
		"srp.mcast_retx":   s.McastRetransmits,
		"srp.memb_join_tx": s.JoinsSent, "srp.memb_join_rx": s.JoinsReceived, "srp.token_hold_cancel_tx": s.HoldCancels,
		"srp.operational_entered": s.RingsInstalled, "srp.gather_entered": s.GatherEntered,
		"srp.commit_entered": s.CommitEntered, "srp.recovery_entered": s.RecoveryEntered, "srp.consensus_timeouts": s.ConsensusLost,
		"srp.rx_msg_dropped": s.Malformed + s.Foreign,
	} {
		out = append(out, statistic{statsPrefix + key, 64, v, true})
	}
	gauge := func(key string, bits int, v uint64) {
		out = append(out, statistic{key: statsPrefix + key, bits: bits, value: v})
	}
	gauge("srp.mtt_rx_token", 32, uint64(max(s.RotationNanos, 0))/uint64(time.Millisecond))
	gauge("pg.msg_reserved", 32, uint64(s.QueuedMessages))
	gauge("pg.msg_queue_avail", 32, uint64(max(e.cfg.Totem.SendQueue-s.QueuedBytes, 0)))
	gauge("ipcs.global.active", 64, e.countClients())
	out = append(out, statistic{statsPrefix + "ipcs.global.closed", 64, e.stats.closed, true})
	out = append(out, e.trafficStatistics()...)
	if e.cfg.Transport == knetName {
		out = append(out, e.handleStatistics()...)
	}
	var failed map[transport.Path]transport.Failures
	if e.wire != nil {
		failed = e.wire.Stats().Failed
	}
	for _, l := range e.links.States() {
		key := linkID{l.Peer, l.Link}.prefix()
		if !overlaps(prefix, key) {
			continue
		}
		up := uint64(0)
		if l.Up {
			up = 1
		}
		var c linkCounters
		if p := e.peers[l.Peer]; p != nil {
			c = p.counts[l.Link]
			c.recordFailures(failed[transport.Path{Link: l.Link, To: p.addrs[l.Link]}])
		}
		out = append(out, linkStatistics(key, up, uint64(e.maxPacketSizeTo(l.Peer, l.Link)), l.Latency, &c)...)
	}
	return out
}

// knetName is the name of corosync's knet transport. Detailed statistics exist only for that
// transport.
const knetName = "knet"

// noSamples is the value that corosync shows as the minimum time while there are no samples.
const noSamples = 1<<64 - 1

// handleStatistics returns the knet statistics that do not belong to a specific link. The counters of encrypted
// packets equal the total packet counts, because every packet is encrypted. The compression counters count
// messages rather than packets.
func (e *Engine) handleStatistics() []statistic {
	var tx, rx uint64
	for _, p := range e.peers {
		for i := range p.counts {
			c := &p.counts[i]
			sum := c.sum()
			tx += sum.txPackets
			rx += sum.rxPackets
		}
	}
	sent, read := &e.packing.sent, &e.packing.read
	values := map[string]uint64{
		"tx_uncompressed_packets": tx, "tx_crypt_packets": tx, "rx_crypt_packets": rx, "tx_crypt_byte_overhead": tx * auth.Overhead,
		"tx_compressed_packets":        sent.messages.Load(),
		"tx_compressed_original_bytes": sent.original.Load(),
		"tx_compressed_size_bytes":     sent.packed.Load(),
		"rx_compressed_packets":        read.messages.Load(),
		"rx_compressed_original_bytes": read.original.Load(),
		"rx_compressed_size_bytes":     read.packed.Load(),
	}
	var out []statistic
	for _, key := range []string{
		"tx_uncompressed_packets", "tx_compressed_packets", "rx_compressed_packets",
		"tx_compressed_original_bytes", "rx_compressed_original_bytes",
		"tx_compressed_size_bytes", "rx_compressed_size_bytes", "tx_crypt_packets", "rx_crypt_packets", "tx_crypt_byte_overhead",
	} {
		out = append(out, statistic{statsPrefix + "knet.handle." + key, 64, values[key], true})
	}
	for what, t := range e.timings() {
		out = append(out, t.statistics(statsPrefix+"knet.handle."+what+"_time_")...)
	}
	return out
}

// timings returns the timed operations, keyed by corosync's names for them.
func (e *Engine) timings() map[string]*timing {
	return map[string]*timing{
		"tx_crypt":    &e.sealing,
		"rx_crypt":    &e.opening,
		"tx_compress": &e.packing.packs,
		"rx_compress": &e.packing.unpacking,
	}
}

// linkStatistics returns the statistics of one link to a peer. Heartbeats are reported as
// knet's pings.
func linkStatistics(key string, up, mtu uint64, lat link.Latency, c *linkCounters) []statistic {
	gauge := func(name string, bits int, v uint64) statistic {
		return statistic{key: key + name, bits: bits, value: v}
	}
	least := uint64(noSamples & (1<<32 - 1))
	if lat.Samples > 0 {
		least = uint64(lat.Min.Microseconds())
	}
	out := []statistic{
		gauge("enabled", 8, 1), gauge("connected", 8, up), gauge("mtu", 32, mtu),
		gauge("latency_ave", 32, uint64(lat.Ave.Microseconds())), gauge("latency_max", 32, uint64(lat.Max.Microseconds())),
		gauge("latency_min", 32, least), gauge("latency_samples", 32, lat.Samples),
	}
	add := func(name string, bits int, v uint64) { out = append(out, statistic{key + name, bits, v, true}) }
	add("up_count", 32, c.ups)
	add("down_count", 32, c.downs)
	for _, k := range []struct {
		name string
		n    packetCounters
	}{{"data", c.data}, {"ping", c.ping}, {"pong", c.pong}, {"pmtu", c.pmtu}} {
		add("tx_"+k.name+"_packets", 64, k.n.txPackets)
		add("tx_"+k.name+"_bytes", 64, k.n.txBytes)
		add("rx_"+k.name+"_packets", 64, k.n.rxPackets)
		add("rx_"+k.name+"_bytes", 64, k.n.rxBytes)
		add("tx_"+k.name+"_errors", 32, k.n.txErrors)
		add("tx_"+k.name+"_retries", 32, k.n.txRetries)
	}
	sum := c.sum()
	add("tx_total_packets", 64, sum.txPackets)
	add("tx_total_bytes", 64, sum.txBytes)
	add("rx_total_packets", 64, sum.rxPackets)
	add("rx_total_bytes", 64, sum.rxBytes)
	add("tx_total_errors", 64, sum.txErrors)
	add("rx_total_retries", 64, 0)
	return out
}

// linkCounters counts the traffic on one link to a peer: data, heartbeats, replies to
// probes, and path MTU probes.
type linkCounters struct {
	ups, downs             uint64
	data, ping, pong, pmtu packetCounters
}

// countersFor selects the counters for the given kind of heartbeat.
func (c *linkCounters) countersFor(b *link.Beat) *packetCounters {
	switch {
	case b.Ack != 0:
		return &c.pong
	case b.Seq == 0:
		return &c.pmtu
	}
	return &c.ping
}

// recordFailures stores the counts of packets that the kernel refused to send. It attributes all "packet too big"
// errors to path MTU discovery. Only MTU probes can be too big, because the engine splits all other packets to fit
// the path MTU.
func (c *linkCounters) recordFailures(f transport.Failures) {
	c.pmtu.txErrors, c.data.txErrors, c.data.txRetries = f.TooBig, f.Lost, f.Retried
}

func (c *linkCounters) sum() (out packetCounters) {
	for _, n := range []*packetCounters{&c.data, &c.ping, &c.pong, &c.pmtu} {
		out.rxPackets += n.rxPackets
		out.rxBytes += n.rxBytes
		out.txPackets += n.txPackets
		out.txBytes += n.txBytes
		out.txErrors += n.txErrors
	}
	return out
}

type packetCounters struct {
	rxPackets, rxBytes uint64
	txPackets, txBytes uint64
	// These fields count the send calls that failed and the send calls that had to be retried.
	txErrors, txRetries uint64
}

func (c *packetCounters) sent(size int) {
	c.txPackets++
	c.txBytes += uint64(size)
}

func (c *packetCounters) received(size int) {
	c.rxPackets++
	c.rxBytes += uint64(size)
}

func (c *linkCounters) countTransition(up bool) {
	if up {
		c.ups++
	} else {
		c.downs++
	}
}

// statParts maps each group of statistics that can be cleared to its key prefixes.
var statParts = map[string][]string{
	"totem":     {"stats.srp.", "stats.pg."},
	"knet":      {"stats.knet."},
	"ipc":       {"stats.ipcs."},
	"schedmiss": {"stats.schedmiss."},
	"all":       {statsPrefix},
}

// ClearStats resets a group of counters.
func (b *Bus) ClearStats(ctx context.Context, part string) error {
	prefixes, ok := statParts[part]
	if !ok {
		return fmt.Errorf("%w: %q is not a group of statistics: use %s",
			messaging.ErrInvalid, part, strings.Join(slices.Sorted(maps.Keys(statParts)), ", "))
	}
	return b.e.call(ctx, func() {
		for _, s := range b.e.statistics(statsPrefix) {
			if slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s.key, p) }) {
				b.e.cleared[s.key] = s.value
			}
		}
		if part == "knet" || part == "all" {
			for _, t := range b.e.timings() {
				t.clear()
			}
		}
		if part == "schedmiss" || part == "all" {
			b.e.schedMisses = nil
		}
		if part == "totem" || part == "all" {
			b.e.traffic.gaps.Clear(b.e.cfg.Clock.Now())
			for _, p := range b.e.peers {
				p.pauses.recent = nil
			}
		}
	})
}

// clearKeys is the prefix of the cmap keys that clear statistics when they are set.
const clearKeys = "stats.clear."
