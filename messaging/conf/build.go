// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/limitedfile"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/savedtext"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
)

// Load reads the file at path and returns the configuration that it describes.
func Load(path string) (*Config, error) {
	text, err := limitedfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("conf: cannot read the configuration: %w (copy it from another node, or write one)", err)
	}
	c, err := Read(path, text)
	if err != nil {
		return nil, err
	}
	more, err := readAccess(filepath.Join(filepath.Dir(path), accessDir))
	if err != nil {
		return nil, err
	}
	c.Access = append(c.Access, more...)
	return c, nil
}

// Read returns the configuration that text describes. The file argument is the file name
// to use in messages.
func Read(file string, text []byte) (*Config, error) {
	root, err := decodeAndParse(file, text)
	if err != nil {
		return nil, err
	}
	c, err := Build(file, root)
	if err == nil && savedtext.IsUTF16(text) {
		c.Warnings = append(c.Warnings, Warning{
			file, 1,
			"the file was saved as UTF-16, which other programs cannot read: save it as UTF-8",
		})
	}
	return c, err
}

// Build interprets a parsed file. The returned error joins all errors found.
func Build(file string, root *Section) (*Config, error) {
	b := builder{
		lines: map[string]int{},
		cfg: &Config{
			root:          root,
			File:          file,
			Transport:     Knet,
			LinkMode:      "passive",
			BlockUnlisted: true,
			NetMTU:        DefaultMTU,
			Compression:   Compression{Model: "none"},
			Interfaces:    map[int]Interface{}, SchedRR: true,
			Logging: Logging{ToStderr: true, SyslogFacility: FacilityDaemon, Timestamp: "hires", Blackbox: true},
		},
	}
	b.parseSection(root, "", "")
	b.checkConsistency()
	if len(b.errs) > 0 {
		slices.SortStableFunc(b.errs, func(x, y *SyntaxError) int { return cmp.Compare(x.Line, y.Line) })
		var all []error
		for _, e := range b.errs {
			all = append(all, e)
		}
		return nil, errors.Join(all...)
	}
	b.cfg.applyRules()
	return b.cfg, nil
}

type builder struct {
	cfg     *Config
	errs    []*SyntaxError
	ifaces  int            // interface sections seen
	subsys  int            // unnamed logger_subsys sections seen
	members int            // member sections seen
	lines   map[string]int // line numbers of keys and sections, by schema path
}

// lineOf returns the line number of a key or section. It tries the given paths in
// order, and returns 1 if the file has none of them.
func (b *builder) lineOf(paths ...string) int {
	for _, p := range paths {
		if l, ok := b.lines[p]; ok {
			return l
		}
	}
	return 1
}

func (b *builder) addError(line int, format string, args ...any) {
	b.errs = append(b.errs, &SyntaxError{b.cfg.File, line, fmt.Sprintf(format, args...)})
}

func (b *builder) warn(line int, format string, args ...any) {
	b.cfg.Warnings = append(b.cfg.Warnings, Warning{b.cfg.File, line, fmt.Sprintf(format, args...)})
}

// parseSection interprets one section of the file. The path argument is the section's name in
// the schema, such as "nodelist.node". The prefix argument is the section's name in cmap,
// which includes an index if the section can be repeated, as in "nodelist.node.0".
func (b *builder) parseSection(s *Section, path, prefix string) {
	seen := map[string]string{}
	for _, k := range s.Keys {
		b.parseKey(k, path, prefix)
		seen[k.Name] = k.Value
	}
	switch path {
	case "totem.interface":
		b.parseInterface(s)
	case "nodelist.node":
		b.parseNode(s)
	case "logging.logger_subsys":
		b.parseSubsystem(s)
	}
	for _, sub := range s.Subs {
		subPath := join(path, sub.Name)
		switch path {
		case "uidgid", "totem.interface.member":
			b.addError(sub.Line, "%s: Subsections are not allowed within %s section", subPath, s.Name)
			continue
		}
		if isMiscapitalized(subPath) {
			b.addError(sub.Line, "unknown section %q%s", subPath, nearest.Aside(sub.Name, subsections(path)))
			subPath = strings.ToLower(subPath) // use the correct name, to avoid also reporting the section as missing
		}
		if _, ok := b.lines[subPath]; !ok {
			b.lines[subPath] = sub.Line
		}
		if _, ok := schema()[subPath]; !ok && !strings.HasPrefix(subPath, "resources.") {
			b.warn(sub.Line, "unknown section %q%s is stored and otherwise ignored", subPath, nearest.Aside(sub.Name, subsections(path)))
		}
		if why := ignoredSections[subPath]; why != "" {
			b.warn(sub.Line, "section %s has no effect: %s", subPath, why)
		}
		b.parseSection(sub, subPath, b.cmapPrefix(sub, subPath, prefix))
	}
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// cmapPrefix returns the cmap path of a section. Repeated sections are numbered.
func (b *builder) cmapPrefix(s *Section, path, prefix string) string {
	base := join(prefix, s.Name)
	switch path {
	case "totem.interface":
		return fmt.Sprintf("%s.%d", base, b.linkNumber(s))
	case "totem.interface.member":
		b.members++
		return fmt.Sprintf("%s.%d", base, b.members-1)
	case "nodelist.node":
		return fmt.Sprintf("%s.%d", base, len(b.cfg.Nodes))
	case "logging.logger_subsys":
		if name := value(s, "subsys"); name != "" {
			return base + "." + name
		}
		b.subsys++
		return fmt.Sprintf("%s.%d", base, b.subsys-1)
	}
	return base
}

// linkNumber returns the link number that an interface section sets. If the section sets no valid number,
// linkNumber returns the position of the section among all interface sections.
func (b *builder) linkNumber(s *Section) int { return linkNumber(s, b.ifaces) }

func linkNumber(s *Section, place int) int {
	for _, name := range []string{"linknumber", "ringnumber"} {
		if n, err := strconv.Atoi(value(s, name)); err == nil && n >= 0 && n < MaxLinks {
			return n
		}
	}
	return place
}

func value(s *Section, key string) string {
	for _, k := range slices.Backward(s.Keys) {
		if k.Name == key {
			return k.Value
		}
	}
	return ""
}

func (b *builder) parseKey(k Key, path, prefix string) {
	r, known := lookup(path, k.Name)
	b.lines[join(path, k.Name)] = k.Line
	typ := "str"
	switch {
	case path == "uidgid" && !known:
		b.addError(k.Line, "uidgid: Only uid and gid are allowed items")
		return
	case path == "uidgid" && k.Value == "":
		b.addError(k.Line, "uidgid: %s has no value", k.Name)
		return
	case path == "totem.interface.member" && !known:
		b.addError(k.Line, "Only memberaddr is allowed in member section")
		return
	case !known:
		b.warn(k.Line, "unknown key %q%s is stored and otherwise ignored", join(path, k.Name), nearest.Aside(k.Name, keysOf(path)))
	default:
		if fault := r.check(join(path, k.Name), k.Value); fault != "" {
			b.addError(k.Line, "%s", withHint(fault, typoHint(k.Value)))
			return
		}
		typ = r.typ
		b.warnAboutTypo(k, path)
	}
	if why := ignoredKeys[join(path, k.Name)]; why != "" && !slices.Contains([]string{"", "off", "no", "auto"}, k.Value) {
		b.warn(k.Line, "%s has no effect: %s", join(path, k.Name), why)
	}
	if path == "uidgid" {
		b.cfg.Access = append(b.cfg.Access, Principal{Group: k.Name == "gid", Name: k.Value, File: b.cfg.File, Line: k.Line})
		return // the numeric user and group IDs are added to cmap later
	}
	e := messaging.CmapEntry{Key: join(prefix, k.Name), Type: typ, Value: k.Value}
	if err := cmap.CheckKey(e.Key); err != nil {
		if len(e.Key) >= cmap.MinKeyLen {
			b.warn(k.Line, "key %q cannot be stored in cmap because it contains invalid characters", k.Name)
		}
	} else if err := cmap.CheckValue(e.Type, e.Value); err == nil {
		b.cfg.Entries = append(b.cfg.Entries, e)
	}
	b.assign(k, path)
}

// assign stores a validated value in the typed configuration.
func (b *builder) assign(k Key, path string) {
	c := b.cfg
	if path == "totem" {
		b.assignTotem(k)
		return
	}
	if path == "quorum" || strings.HasPrefix(path, "quorum.") {
		b.assignQuorum(k, path)
		return
	}
	if path == "logging" {
		c.Logging.assign(k)
		return
	}
	switch path + "." + k.Name {
	case "system.state_dir":
		c.StateDir = k.Value
	case "system.sched_rr":
		c.SchedRR = isYes(k.Value)
	case "system.priority":
		c.Priority = k.Value
	}
}

func (b *builder) assignTotem(k Key) {
	c := b.cfg
	if n := timerField(&c.Timers, k.Name); n != nil {
		*n = num(k.Value)
		return
	}
	switch k.Name {
	case "version":
		if k.Value != "2" {
			b.addError(k.Line, "This totem parser can only parse version 2 configurations.")
		}
	case "cluster_name":
		c.ClusterName = k.Value
	case "config_version":
		c.ConfigVersion = num(k.Value).Value
	case "transport":
		c.Transport = Transport(k.Value)
		if k.Value == "iba" {
			b.addError(k.Line, "transport iba is not supported: use knet, udpu or udp")
		}
	case "link_mode":
		c.LinkMode = k.Value
	case "rrp_mode":
		b.warn(k.Line, "rrp_mode is obsolete and has no effect: use link_mode")
	case "keyfile":
		c.Keyfile = k.Value
	case "key":
		c.Key = k.Value
	case "nodeid":
		c.NodeID = messaging.NodeID(num(k.Value).Value)
	case "block_unlisted_ips":
		c.BlockUnlisted = isYes(k.Value)
	case "cancel_token_hold_on_retransmit":
		c.Timers.CancelHoldOnRetransmit = Number{Set: true}
		if isYes(k.Value) {
			c.Timers.CancelHoldOnRetransmit.Value = 1
		}
	case "port_closed_evidence":
		c.IgnoreClosedPorts = !isYes(k.Value)
	case "clear_node_high_bit":
		c.ClearHighBit = isYes(k.Value)
	case "netmtu":
		c.NetMTU = int(num(k.Value).Value)
	case "knet_mtu":
		c.KnetMTU = int(num(k.Value).Value)
		if c.KnetMTU != 0 && (c.KnetMTU < MinMTU || c.KnetMTU > MaxMTU) {
			b.addError(k.Line, "knet_mtu is %d: use 0 for automatic discovery, or a value from %d to %d", c.KnetMTU, MinMTU, MaxMTU)
		}
	case "knet_pmtud_interval":
		c.ProbeEvery = num(k.Value)
	case "knet_compression_model":
		c.Compression.Model = k.Value
		if other := compressionSubstitutes[k.Value]; other != "" {
			b.warn(k.Line, "knet_compression_model %s is not supported: %s is used instead", k.Value, other)
			c.Compression.Model = other
		}
	case "knet_compression_level":
		c.Compression.Level = int(num(k.Value).Value)
	case "knet_compression_threshold":
		c.Compression.Threshold = int(num(k.Value).Value)
	case "ip_version":
		c.IPVersion = k.Value
	case "ip_dscp":
		c.DSCP = dscpValue(k.Value)
	case "secauth":
		if !isYes(k.Value) {
			b.warn(k.Line, "secauth: %s has no effect: packets are always encrypted", k.Value)
		}
	case "crypto_cipher", "crypto_hash":
		if k.Value == "none" {
			b.warn(k.Line, "%s: none has no effect: packets are always encrypted with AES-256-GCM", k.Name)
		}
	}
}

// compressionSubstitutes lists the compression algorithms that knet supports but Quorate does not.
// It maps each to a supported algorithm with a similar compression ratio or speed.
var compressionSubstitutes = map[string]string{"bzip2": "zstd", "lzma": "zstd", "lzo2": "lz4"}

// timerField returns the field for a numeric key of the totem section, or nil.
func timerField(t *Timers, name string) *Number {
	return map[string]*Number{
		"token": &t.Token, "token_coefficient": &t.TokenCoefficient, "token_warning": &t.TokenWarning,
		"token_retransmit": &t.TokenRetransmit, "token_retransmits_before_loss_const": &t.Retransmits,
		"hold": &t.Hold, "join": &t.Join, "send_join": &t.SendJoin, "consensus": &t.Consensus, "merge": &t.Merge,
		"downcheck": &t.Downcheck, "fail_recv_const": &t.FailRecv, "seqno_unchanged_const": &t.SeqnoUnchanged,
		"window_size": &t.WindowSize, "max_messages": &t.MaxMessages, "miss_count_const": &t.MissCount,
		"link_down_timeout": &t.LinkDown, "node_down_timeout": &t.NodeDown, "heartbeat_interval": &t.HeartbeatInterval,
		"heartbeat_failures_allowed": &t.HeartbeatFailures, "max_network_delay": &t.MaxNetworkDelay,
	}[name]
}

func num(s string) Number {
	n, err := strconv.ParseUint(s, 10, 64)
	return Number{Value: n, Set: err == nil}
}

func isYes(s string) bool { return s == "yes" || s == "on" || s == "1" }

func (b *builder) parseInterface(s *Section) {
	f := Interface{Link: b.linkNumber(s), TTL: 1}
	b.ifaces++
	if f.Link >= MaxLinks {
		b.addError(s.Line, "interface section %d exceeds the maximum of %d links", f.Link, MaxLinks)
		return
	}
	for _, k := range s.Keys {
		switch k.Name {
		case "bindnetaddr":
			f.BindNet = k.Value
		case "mcastaddr":
			a, err := netip.ParseAddr(k.Value)
			if err != nil || !a.IsMulticast() {
				b.addError(k.Line, "mcastaddr %q is not a multicast address", k.Value)
			}
			f.McastAddr = a
		case "broadcast":
			f.Broadcast = isYes(k.Value)
		case "mcastport":
			f.Port = int(num(k.Value).Value)
		case "ttl":
			f.TTL = int(num(k.Value).Value)
		case "knet_link_priority":
			f.Priority = num(k.Value)
		case "knet_ping_interval":
			f.PingInterval = num(k.Value)
		case "knet_ping_timeout":
			f.PingTimeout = num(k.Value)
		case "knet_ping_precision":
			f.PingPrecision = num(k.Value)
		case "knet_pong_count":
			f.PongCount = num(k.Value)
		case "knet_transport":
			if k.Value != "udp" {
				b.addError(k.Line, "knet_transport %s is not supported: use udp", k.Value)
			}
		}
	}
	for _, sub := range s.Subs {
		if a := value(sub, "memberaddr"); sub.Name == "member" && a != "" {
			f.Members = append(f.Members, a)
		}
	}
	b.cfg.Interfaces[f.Link] = f
}

func (b *builder) parseNode(s *Section) {
	n := NodeConf{Pos: len(b.cfg.Nodes), Addrs: map[int]string{}, Votes: 1, Line: s.Line}
	for _, k := range s.Keys {
		switch {
		case isRingAddr(k.Name):
			n.Addrs[int(k.Name[4]-'0')] = k.Value
		case k.Name == "nodeid":
			n.ID = messaging.NodeID(num(k.Value).Value)
		case k.Name == "name":
			n.Name = k.Value
		case k.Name == "quorum_votes":
			if v := num(k.Value); v.Set {
				n.Votes = uint32(v.Value)
			}
		}
	}
	b.cfg.Nodes = append(b.cfg.Nodes, n)
}
