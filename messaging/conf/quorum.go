// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
)

// Quorum is the quorum section.
type Quorum struct {
	Provider         string
	ExpectedVotes    Number
	Votes            Number
	TwoNode          bool
	WaitForAll       Number
	LastManStanding  bool
	LastManWindow    Number
	AutoTieBreaker   bool
	TieBreakerNodes  string
	AllowDownscale   bool
	ExpectedTracking bool
	// Lease is the setting quorum.lease. It limits how long a node may consider itself quorate after it last
	// received the token. 0 disables the limit.
	Lease  Number
	Device Device
	// Waived lists the rules in quorum.waived_rules.
	Waived []Rule

	lines map[string]int // line numbers of the keys, without the "quorum." prefix
}

// The models of arbitration devices.
const (
	ModelNet  = "net"
	ModelDisk = "disk"
)

// A Device is the quorum.device section. Model is "" if there is no device.
type Device struct {
	Model       string
	Votes       Number
	Timeout     Number
	SyncTimeout Number
	MasterWins  bool
	Net         DeviceNet
	Disk        DeviceDisk
	Heuristics  Heuristics
}

// DeviceNet describes the arbitration server of a quorum device with the model "net".
type DeviceNet struct {
	Host           string
	Port           Number
	TLS            string // on, off, required; "" is on
	Algorithm      string // ffsplit, lms, 2nodelms, test; "" is ffsplit
	TieBreaker     string // lowest, highest, a node id; "" is lowest
	ConnectTimeout Number
	Heartbeat      Number
	ForceIP        string // 0, 4, 6
	KeepActive     string // on, off; "" is on
}

// DeviceDisk describes the shared file or block device of a quorum device with the model
// "disk".
type DeviceDisk struct {
	Path string
	// Each node regularly writes to its own slot on the disk. Interval is the time between these
	// writes. Misses is the number of missed writes after which the node counts as gone.
	Interval Number
	Misses   Number
}

// Heuristics are the checks that determine whether a node is healthy.
type Heuristics struct {
	Mode        string // off, sync, on; "" is off
	Timeout     Number
	SyncTimeout Number
	Interval    Number
	Execs       []Heuristic // exec_NAME: command lines
	Pings       []Heuristic // ping_NAME: addresses, one of which must answer
}

// A Heuristic is one check with its name.
type Heuristic struct{ Name, Value string }

// MaxHeuristics limits the number of health checks on one node.
const MaxHeuristics = 32

// Defaults of the device's timers.
const (
	DefaultDeviceTimeout     = 10 * time.Second
	DefaultDeviceSyncTimeout = 30 * time.Second
)

// assignQuorum stores a key of the quorum section or of one of its subsections.
func (b *builder) assignQuorum(k Key, path string) {
	q := &b.cfg.Quorum
	name, _ := strings.CutPrefix(join(path, k.Name), "quorum.")
	if q.lines == nil {
		q.lines = map[string]int{}
	}
	q.lines[name] = k.Line
	if b.assignHeuristic(k, path) || assignDevice(&q.Device, name, k.Value) {
		return
	}
	on := k.Value == "1"
	switch name {
	case "provider":
		q.Provider = k.Value
	case "expected_votes":
		q.ExpectedVotes = num(k.Value)
	case "votes":
		q.Votes = num(k.Value)
	case "two_node":
		q.TwoNode = on
	case "wait_for_all":
		q.WaitForAll = num(k.Value)
	case "last_man_standing":
		q.LastManStanding = on
	case "last_man_standing_window":
		q.LastManWindow = num(k.Value)
	case "auto_tie_breaker":
		q.AutoTieBreaker = on
	case "auto_tie_breaker_node":
		q.TieBreakerNodes = k.Value
	case "allow_downscale":
		q.AllowDownscale = on
	case "expected_votes_tracking":
		q.ExpectedTracking = on
	case "waived_rules":
		b.parseWaivers(k)
	case "lease":
		q.Lease = num(k.Value)
	}
}

// assignDevice stores a key of the device section. ok is false for other keys.
func assignDevice(d *Device, name, value string) (ok bool) {
	texts := map[string]*string{
		"device.model":           &d.Model,
		"device.net.host":        &d.Net.Host,
		"device.net.tls":         &d.Net.TLS,
		"device.net.algorithm":   &d.Net.Algorithm,
		"device.net.tie_breaker": &d.Net.TieBreaker, "device.net.force_ip_version": &d.Net.ForceIP,
		"device.net.keep_active_partition_tie_breaker": &d.Net.KeepActive,
		"device.disk.path":       &d.Disk.Path,
		"device.heuristics.mode": &d.Heuristics.Mode,
	}
	numbers := map[string]*Number{
		"device.votes": &d.Votes, "device.timeout": &d.Timeout, "device.sync_timeout": &d.SyncTimeout, "device.net.port": &d.Net.Port,
		"device.net.connect_timeout": &d.Net.ConnectTimeout, "device.net.heartbeat_interval": &d.Net.Heartbeat,
		"device.disk.interval": &d.Disk.Interval, "device.disk.misses": &d.Disk.Misses,
		"device.heuristics.timeout": &d.Heuristics.Timeout, "device.heuristics.sync_timeout": &d.Heuristics.SyncTimeout,
		"device.heuristics.interval": &d.Heuristics.Interval,
	}
	if name == "device.master_wins" {
		d.MasterWins = value == "1"
		return true
	}
	if t := texts[name]; t != nil {
		*t = value
		return true
	}
	if n := numbers[name]; n != nil {
		*n = num(value)
		return true
	}
	return false
}

func (b *builder) assignHeuristic(k Key, path string) (ok bool) {
	if path != "quorum.device.heuristics" {
		return false
	}
	h := &b.cfg.Quorum.Device.Heuristics
	list := &h.Execs
	name, ok := strings.CutPrefix(k.Name, "exec_")
	if !ok {
		list = &h.Pings
		if name, ok = strings.CutPrefix(k.Name, "ping_"); !ok {
			return false
		}
		for w := range strings.FieldsSeq(k.Value) {
			if _, err := netip.ParseAddr(w); err != nil {
				b.addError(k.Line, "%s: %q is not an IP address: list the addresses of the ping nodes, separated by spaces", k.Name, w)
			}
		}
	}
	if strings.TrimSpace(k.Value) == "" || name == "" {
		b.addError(k.Line, "%s: a heuristic needs a name and a value, as in exec_NAME: COMMAND or ping_NAME: ADDRESS", k.Name)
		return true
	}
	if len(h.Execs)+len(h.Pings) >= MaxHeuristics {
		b.addError(k.Line, "%s: at most %d heuristics are allowed", k.Name, MaxHeuristics)
		return true
	}
	*list = append(*list, Heuristic{Name: name, Value: k.Value})
	return true
}

// countVotes returns the number of nodes in the nodelist and the sum of their votes.
func (c *Config) countVotes() (nodes, sum uint32) {
	for _, n := range c.Nodes {
		sum += n.Votes
	}
	return uint32(len(c.Nodes)), sum
}

// DeviceVotes returns the number of votes of the quorum device. The default is the number of nodes
// minus one, so that any single node is quorate together with the device.
func (c *Config) DeviceVotes() uint32 {
	d := c.Quorum.Device
	nodes, _ := c.countVotes()
	switch {
	case d.Model == "":
		return 0
	case d.Votes.Set:
		return uint32(d.Votes.Value)
	}
	return max(nodes, 1) - 1
}

// ExpectedVotes returns quorum.expected_votes if that key is set. Otherwise it returns the sum of the votes of all
// nodes and of the quorum device.
//
// Corosync behaves differently if device.votes is set. It then leaves the device's votes out of the expected votes
// until all nodes have been seen. With those lower expected votes, both halves of a split cluster can be quorate.
// Quorate therefore always includes the device's votes.
func (c *Config) ExpectedVotes() uint32 {
	if c.Quorum.ExpectedVotes.Set && c.Quorum.ExpectedVotes.Value > 0 {
		return uint32(c.Quorum.ExpectedVotes.Value)
	}
	_, sum := c.countVotes()
	return sum + c.DeviceVotes()
}

// addQuorumError reports an error in the quorum section. It looks for the given keys in order, and reports the line
// number of the first key that it finds in the file.
func (b *builder) addQuorumError(format string, keys ...string) {
	line := 1
	for _, k := range keys {
		if l, ok := b.cfg.Quorum.lines[k]; ok {
			line = l
			break
		}
	}
	b.addError(line, "%s", format)
}

func (b *builder) checkQuorum() {
	c := b.cfg
	q := &c.Quorum
	switch q.Provider {
	case "":
		return
	case "corosync_votequorum":
	default:
		b.addQuorumError(fmt.Sprintf("quorum.provider %q is unknown: use corosync_votequorum", q.Provider), "provider")
		return
	}
	if len(c.Nodes) == 0 && c.ExpectedVotes() == 0 {
		b.addError(b.lineOf("quorum.provider"), "configuration error: nodelist or quorum.expected_votes must be configured!")
		return
	}
	b.checkVotes()
	b.checkTieBreaker()
	if q.Device.Model != "" {
		b.checkDevice()
	}
}

// checkVotes reports conflicting vote options.
func (b *builder) checkVotes() {
	c, q := b.cfg, &b.cfg.Quorum
	nodes, _ := c.countVotes()
	if q.LastManStanding && !c.isLastManStanding() {
		b.warn(cmp.Or(q.lines["last_man_standing"], 1), "last_man_standing is disabled because it requires all nodes to have one vote")
	}
	if q.TwoNode && nodes > 2 {
		b.warn(cmp.Or(q.lines["two_node"], 1), "two_node has no effect with more than two nodes, and the nodelist has %d", nodes)
	}
	if q.TwoNode && nodes == 0 && !c.isTwoNode() {
		b.warn(cmp.Or(q.lines["two_node"], 1),
			"two_node has no effect with more than two nodes, and expected_votes is %d", c.ExpectedVotes())
	}
	if q.TwoNode && q.AutoTieBreaker {
		b.warn(cmp.Or(q.lines["two_node"], 1),
			"two_node and auto_tie_breaker are both specified but are not compatible: two_node is off")
	}
	if q.TieBreakerNodes != "" && !q.AutoTieBreaker {
		b.warn(cmp.Or(q.lines["auto_tie_breaker_node"], 1), "auto_tie_breaker_node is meaningless if auto_tie_breaker is set to 0")
	}
	if q.Votes.Set && nodes > 0 {
		b.warn(cmp.Or(q.lines["votes"], 1), "quorum.votes has no effect with a nodelist: set quorum_votes for each node")
	}
	waits := q.WaitForAll.Or(0) == 1 || !q.WaitForAll.Set && c.isTwoNode()
	if q.AutoTieBreaker && c.ExpectedVotes()%2 == 1 && !waits && q.LastManStanding {
		b.addQuorumError("configuration error: auto_tie_breaker & last_man_standing "+
			"not available in odd sized cluster (add wait_for_all: 1, or take last_man_standing out)",
			"last_man_standing")
	}
}

// checkTieBreaker validates auto_tie_breaker_node.
func (b *builder) checkTieBreaker() {
	q := &b.cfg.Quorum
	if !q.AutoTieBreaker {
		return
	}
	switch q.TieBreakerNodes {
	case "", "lowest", "highest":
		return
	}
	for w := range strings.FieldsSeq(q.TieBreakerNodes) {
		id, err := strconv.ParseUint(w, 10, 32)
		if err != nil || id == 0 {
			b.addQuorumError(fmt.Sprintf("auto_tie_breaker_node is not valid: %q is not a node ID. "+
				"It must be 'lowest', 'highest' or a space-separated list of node IDs",
				w), "auto_tie_breaker_node")
			return
		}
		if len(b.cfg.Nodes) > 0 && !slices.ContainsFunc(b.cfg.Nodes, func(n NodeConf) bool { return n.ID == messaging.NodeID(id) }) {
			b.addQuorumError(fmt.Sprintf("auto_tie_breaker_node: node %d is not in the nodelist", id), "auto_tie_breaker_node")
		}
	}
}

// checkDevice reports options that conflict with a quorum device.
func (b *builder) checkDevice() {
	c, q := b.cfg, &b.cfg.Quorum
	nodes, sum := c.countVotes()
	d := &q.Device
	for _, x := range []struct {
		on   bool
		key  string
		text string
	}{
		{q.TwoNode, "two_node", "configuration error: two_node and quorum device cannot be configured at the same time!"},
		{q.LastManStanding, "last_man_standing", "configuration error: quorum.device is not compatible with last_man_standing"},
		{q.AutoTieBreaker, "auto_tie_breaker", "configuration error: quorum.device is not compatible with auto_tie_breaker"},
		{q.AllowDownscale, "allow_downscale", "configuration error: quorum.device is not compatible with allow_downscale"},
		{
			q.ExpectedVotes.Value > 0 && !d.Votes.Set, "expected_votes",
			"configuration error: quorum.device.votes must be specified when quorum.expected_votes is set",
		},
		{
			nodes != sum && !d.Votes.Set, "device.model",
			"configuration error: quorum.device.votes must be specified when not all nodes votes 1",
		},
		{
			d.Votes.Value > 0 && q.ExpectedVotes.Value > 0 && q.ExpectedVotes.Value < d.Votes.Value+2,
			"device.votes",
			"configuration error: quorum.device.votes is too high or expected_votes is too low",
		},
	} {
		if x.on {
			b.addQuorumError(x.text, x.key)
		}
	}
	switch d.Model {
	case ModelNet:
		b.checkNet()
	case ModelDisk:
		if d.Disk.Path == "" {
			b.addQuorumError("quorum.device.disk.path is missing: name the shared file or block device", "device.model")
		}
	default:
		b.addQuorumError(fmt.Sprintf("quorum.device.model %q is unknown: use net or disk", d.Model), "device.model")
	}
	b.checkHeuristics()
}

func (b *builder) checkNet() {
	c, d := b.cfg, &b.cfg.Quorum.Device
	if d.Net.Host == "" {
		b.addQuorumError("quorum.device.net.host is missing: set it to the host of the arbitration server", "device.model")
	}
	if c.ClusterName == "" {
		b.addQuorumError("totem.cluster_name is missing: the arbitration server identifies clusters by name", "device.model")
	}
	b.checkOneOf("device.net.tls", d.Net.TLS, "on", "off", "required")
	b.checkOneOf("device.net.algorithm", d.Net.Algorithm, "ffsplit", "lms", "2nodelms", "test")
	b.checkOneOf("device.net.force_ip_version", d.Net.ForceIP, "0", "4", "6")
	b.checkOneOf("device.net.keep_active_partition_tie_breaker", d.Net.KeepActive, "on", "off", "yes", "no", "1", "0")
	if t := d.Net.TieBreaker; t != "" && t != "lowest" && t != "highest" {
		if id, err := strconv.ParseUint(t, 10, 32); err != nil || id == 0 {
			b.addQuorumError(fmt.Sprintf("device.net.tie_breaker is %q: use lowest, highest or a node id", t), "device.net.tie_breaker")
		}
	}
	if alg := d.Net.Algorithm; alg == "" || alg == "ffsplit" {
		nodes, sum := c.countVotes()
		if c.DeviceVotes() != 1 {
			b.addQuorumError(fmt.Sprintf("device.net.algorithm ffsplit works only if quorum.device.votes is 1, but it is %d",
				c.DeviceVotes()), "device.votes", "device.model")
		}
		if nodes != sum {
			b.addQuorumError("device.net.algorithm ffsplit works only if all nodes have exactly 1 vote",
				"device.net.algorithm", "device.model")
		}
	}
	if d.Net.Algorithm == "2nodelms" && len(c.Nodes) != 2 {
		b.addQuorumError(fmt.Sprintf("device.net.algorithm 2nodelms works only with two nodes, but the nodelist has %d",
			len(c.Nodes)), "device.net.algorithm")
	}
}

// checkOneOf checks that a value is either unset or one of the allowed words.
func (b *builder) checkOneOf(key, value string, allowed ...string) {
	if value != "" && !slices.Contains(allowed, value) {
		b.addQuorumError(fmt.Sprintf("quorum.%s is %q: use one of %s", key, value, strings.Join(allowed, ", ")), key)
	}
}

// minDeviceTimer is the minimum value of the device's timers, in milliseconds.
const minDeviceTimer = 1000

func (b *builder) checkHeuristics() {
	d := &b.cfg.Quorum.Device
	b.checkOneOf("device.heuristics.mode", d.Heuristics.Mode, "on", "off", "sync", "yes", "no", "1", "0")
	for _, t := range []struct {
		key string
		n   Number
	}{
		{"device.timeout", d.Timeout},
		{"device.sync_timeout", d.SyncTimeout},
		{"device.net.connect_timeout", d.Net.ConnectTimeout},
		{"device.net.heartbeat_interval", d.Net.Heartbeat},
		{"device.heuristics.timeout", d.Heuristics.Timeout},
		{"device.heuristics.sync_timeout", d.Heuristics.SyncTimeout},
		{"device.heuristics.interval", d.Heuristics.Interval},
	} {
		if t.n.Set && t.n.Value < minDeviceTimer {
			b.addQuorumError(fmt.Sprintf("quorum.%s is %d ms: at least %d ms are needed", t.key, t.n.Value, minDeviceTimer), t.key)
		}
	}
	if m := d.Heuristics.Mode; (m == "on" || m == "sync") && len(d.Heuristics.Execs)+len(d.Heuristics.Pings) == 0 {
		b.addQuorumError("heuristics are enabled, but none is defined: add an exec_NAME or ping_NAME key",
			"device.heuristics.mode")
	}
}
