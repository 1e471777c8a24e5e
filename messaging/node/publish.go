// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// configPrefixes lists the prefixes of the cmap keys that come from corosync.conf.
var configPrefixes = []string{
	"totem.", "nodelist.", "quorum.", "logging.", "system.", "resources.", "uidgid.config.",
	"service.", "aisexec.", "nozzle.", "pload.",
	"runtime.config.",
}

// textKeys lists the numeric settings that corosync stores as strings. The typed functions of libcmap fail on any other
// type. The types change only here, because nodes compare the parsed entries with those of ad9bb27.
var textKeys = []string{
	"quorum.device.net.port", "quorum.device.net.connect_timeout", "quorum.device.heuristics.timeout",
	"quorum.device.heuristics.sync_timeout", "quorum.device.heuristics.interval", "quorum.disallowed", "totem.max_network_delay_const",
}

// Publish stores the settings from corosync.conf in cmap, together with the values that are actually in effect.
// Watchers are not notified of keys whose values stay the same.
func Publish(c *conf.Config, cfg *engine.Config, m *cmap.Map) error {
	es := slices.Clone(c.Entries)
	for i, e := range es {
		if slices.Contains(textKeys, e.Key) {
			es[i].Type = "str"
		}
	}
	for i, n := range cfg.Nodes {
		// DLM and corosync-cfgtool find the nodes by this key, so publish it even if the ID is derived from the address.
		id := cmap.Uint(fmt.Sprintf("nodelist.node.%d.nodeid", i), 32, uint64(n.ID))
		if !slices.ContainsFunc(c.Entries, func(e messaging.CmapEntry) bool { return e.Key == id.Key }) {
			es = append(es, id)
		}
		if n.ID == cfg.Self {
			es = append(es, cmap.Uint("nodelist.local_node_pos", 32, uint64(i)))
		}
	}
	who, err := accessKeys(c)
	if err != nil {
		return err
	}
	es = append(es, who...)
	es = append(es, effectiveTimerEntries(c, cfg)...)
	if hold := quorumHold(cfg); hold > 0 {
		es = append(es, cmap.Uint("runtime.config.quorum.hold", 32, uint64(hold.Milliseconds())))
	}
	es = append(es, violationEntries(c)...)
	es = append(es, bindAddrEntries(c, cfg)...)
	if cfg.Transport == string(conf.Knet) {
		es = append(es, knetEntries(c)...)
	}
	return m.Replace(configPrefixes, es)
}

// effectiveTimerEntries returns cmap entries for the protocol's effective timeouts and numeric limits. It includes both
// configured values and defaults.
func effectiveTimerEntries(c *conf.Config, cfg *engine.Config) []messaging.CmapEntry {
	t := cfg.Totem
	t.Derive()
	var out []messaging.CmapEntry
	for _, e := range []struct {
		key string
		n   int64
	}{
		{"token", c.Token().Milliseconds()},
		{"token_retransmit", t.TokenRetransmit.Milliseconds()},
		{"hold", t.Hold.Milliseconds()},
		{"join", t.Join.Milliseconds()},
		{"send_join", t.SendJoin.Milliseconds()},
		{"consensus", t.Consensus.Milliseconds()},
		{"merge", t.Merge.Milliseconds()},
		{"downcheck", int64(c.Timers.Downcheck.Or(1000))},
		{"fail_recv_const", int64(t.FailToReceive)},
		{"seqno_unchanged_const", int64(t.SeqnoUnchanged)},
		{"window_size", int64(t.Window)},
		{"max_messages", int64(t.MaxMessages)},
		{"miss_count_const", int64(t.MissCount)},
		{"token_retransmits_before_loss_const", int64(t.TokenRetransmitsBeforeLoss)},
		{"token_warning", int64(c.Timers.TokenWarning.Or(defaultTokenWarning))},
		{"heartbeat_failures_allowed", int64(c.Timers.HeartbeatFailures.Or(0))},
		{"max_network_delay", int64(c.Timers.MaxNetworkDelay.Or(defaultNetworkDelay))},
		{"cancel_token_hold_on_retransmit", bit(t.NoHoldOnRetransmit)},
		{"block_unlisted_ips", bit(c.BlockUnlisted)},
		{"link_down_timeout", cfg.Link.Limit.Milliseconds()},
		{"node_down_timeout", max(cfg.Link.NodeLimit, cfg.Link.Tolerance).Milliseconds()},
		{"heartbeat_interval", cfg.Link.Interval.Milliseconds()},
	} {
		out = append(out, cmap.Uint("runtime.config.totem."+e.key, 32, uint64(max(e.n, 0))))
	}
	if cfg.Transport == string(conf.Knet) {
		// Quorate's heartbeats take the place of knet's pings, so publish the heartbeat
		// settings under knet's keys.
		for _, l := range cfg.Links {
			key := fmt.Sprintf("runtime.config.totem.interface.%d.", l.Number)
			t := cfg.Link.Tuned[l.Number]
			out = append(out, cmap.Uint(key+"knet_ping_interval", 32, uint64(cmp.Or(t.Interval, cfg.Link.Interval).Milliseconds())),
				cmap.Uint(key+"knet_ping_timeout", 32, uint64(cmp.Or(t.Limit, cfg.Link.Limit).Milliseconds())))
		}
	}
	return out
}

// bindAddrEntries returns bindnetaddr entries for the links whose addresses come from the
// nodelist. Some programs need these entries because they expect an interface section.
func bindAddrEntries(c *conf.Config, cfg *engine.Config) []messaging.CmapEntry {
	if len(c.Nodes) == 0 {
		return nil
	}
	var out []messaging.CmapEntry
	for _, l := range cfg.Links {
		if c.Interfaces[l.Number].BindNet == "" {
			out = append(out, cmap.Str(fmt.Sprintf("totem.interface.%d.bindnetaddr", l.Number), l.Local.String()))
		}
	}
	return out
}

// knetEntries returns knet's compression and MTU entries.
func knetEntries(c *conf.Config) []messaging.CmapEntry {
	const prefix = "runtime.config.totem.knet_"
	return []messaging.CmapEntry{
		cmap.Str(prefix+"compression_model", c.Compression.Model),
		{Key: prefix + "compression_level", Type: "i32", Value: strconv.Itoa(c.Compression.Level)},
		cmap.Uint(prefix+"compression_threshold", 32, uint64(c.Compression.Threshold)),
		cmap.Uint(prefix+"mtu", 32, uint64(totemNumber(c, "knet_mtu", 0))),
		cmap.Uint(prefix+"pmtud_interval", 32, uint64(totemNumber(c, "knet_pmtud_interval", 30))),
	}
}

// totemNumber returns the configured number for a key in the totem section, or the
// given default if the key is not set.
func totemNumber(c *conf.Config, key string, def int64) int64 {
	for _, e := range c.Entries {
		if e.Key == "totem."+key {
			if n, err := strconv.ParseInt(e.Value, 10, 64); err == nil {
				return n
			}
		}
	}
	return def
}

func bit(on bool) int64 {
	if on {
		return 1
	}
	return 0
}
