// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/quorate/quorate/messaging"
)

// Limits and defaults of corosync.conf.
const (
	MaxLinks = 8
	MaxNodes = 384

	// DefaultPort is the port of link 0. Link n uses DefaultPort+n.
	DefaultPort = 5405
	// DefaultMTU is the default packet size on the wire, including all headers.
	DefaultMTU = 1500
	// MinMTU and MaxMTU are the limits of the configurable packet sizes.
	MinMTU = 576
	MaxMTU = 65536
	// DefaultToken is the token timeout for up to two nodes. DefaultTokenCoefficient is added for each further
	// node. Both values are corosync's.
	DefaultToken            = 3000 * time.Millisecond
	DefaultTokenCoefficient = 650 * time.Millisecond
)

// A Transport is a value of totem.transport.
type Transport string

// The transports. Knet is the default, and is implemented with unicast UDP.
const (
	Knet Transport = "knet"
	UDPU Transport = "udpu"
	UDP  Transport = "udp"
)

// A Number is an optional numeric setting.
type Number struct {
	Value uint64
	Set   bool
}

// Or returns the value, or def if it is not set.
func (n Number) Or(def uint64) uint64 {
	if n.Set {
		return n.Value
	}
	return def
}

// Millis returns the value as a number of milliseconds, or def if it is not set.
func (n Number) Millis(def time.Duration) time.Duration {
	if n.Set {
		return time.Duration(n.Value) * time.Millisecond
	}
	return def
}

// A Config is the interpreted content of a corosync.conf.
type Config struct {
	File          string
	ClusterName   string
	ConfigVersion uint64
	Transport     Transport
	LinkMode      string // passive, active, rr
	// IPVersion selects the address family to use when a host name is resolved. The values "ipv4" and "ipv6" allow
	// only one family. The values "ipv4-6" and "ipv6-4" allow both families, in that order of preference. An empty
	// value selects the transport's default.
	IPVersion     string
	Keyfile       string // "" is the default path
	Key           string // inline key, "" for none
	NodeID        messaging.NodeID
	BlockUnlisted bool
	ClearHighBit  bool
	NetMTU        int
	// KnetMTU is the largest packet size, or 0 if none is set. It takes precedence over NetMTU. ProbeEvery is the
	// interval in seconds at which path MTU discovery is repeated.
	KnetMTU     int
	ProbeEvery  Number
	Compression Compression
	// DSCP is the differentiated services code point of outgoing packets.
	DSCP int
	// IgnoreClosedPorts is set by "port_closed_evidence: no".
	IgnoreClosedPorts bool
	Timers            Timers
	Interfaces        map[int]Interface // by link number
	Nodes             []NodeConf        // in the order of the file
	Quorum            Quorum
	Logging           Logging
	StateDir          string // "" is the default path
	SchedRR           bool
	Priority          string      // system.priority: a number, min or max; "" means max
	Access            []Principal // additional users and groups that may use the daemon

	Entries  []messaging.CmapEntry // for cmap, in the order of the file
	Warnings []Warning
	// Violations lists the settings that a [Rule] refuses. They do not keep the file from loading, because a node whose
	// file ad9bb27 accepted must still be able to start.
	Violations []Violation

	root *Section
}

// Timers holds the protocol's timeouts and numeric limits, as configured in corosync.conf. If a field is not set, the
// protocol uses its default.
type Timers struct {
	Token, TokenCoefficient, TokenWarning, TokenRetransmit, Retransmits Number
	Hold, Join, SendJoin, Consensus, Merge, Downcheck                   Number
	FailRecv, SeqnoUnchanged, WindowSize, MaxMessages, MissCount        Number
	LinkDown, NodeDown, HeartbeatInterval                               Number
	CancelHoldOnRetransmit, HeartbeatFailures, MaxNetworkDelay          Number
}

// An Interface describes one link.
type Interface struct {
	Link      int
	BindNet   string
	McastAddr netip.Addr // invalid if not set
	Broadcast bool
	Port      int // 0 if not set
	TTL       int
	Priority  Number
	// Link monitoring settings. 0 selects the default.
	PingInterval, PingTimeout, PingPrecision, PongCount Number
	Members                                             []string
}

// A Compression holds the settings for compressing message bodies.
type Compression struct {
	Model            string // none, zlib, lz4, lz4hc, zstd
	Level, Threshold int    // 0 is the default
}

// A NodeConf is one node of the nodelist.
type NodeConf struct {
	Pos   int
	ID    messaging.NodeID // 0 if not set
	Name  string
	Addrs map[int]string // by link number
	Votes uint32
	Line  int
}

// A Principal is a user or a group of a uidgid section.
type Principal struct {
	Group bool
	Name  string // a name or a numeric ID
	File  string
	Line  int
}

// Subsys is a logger_subsys section, which overrides the logging settings for one
// subsystem.
type Subsys struct {
	Name                            string
	ToLogfile, ToSyslog, ToStderr   Switch
	LogfilePriority, SyslogPriority string // "" if not set
	Debug                           Switch
}

// A Switch is a boolean setting that may also be unset.
type Switch int8

// The values of a [Switch].
const (
	Unset Switch = 0
	On    Switch = 1
	Off   Switch = -1
)

// Or returns the value of the switch, or def if it is not set.
func (s Switch) Or(def bool) bool { return s == On || s == Unset && def }

// Logging is the logging section.
type Logging struct {
	ToStderr, ToLogfile bool
	ToSyslog            Switch
	Logfile             string
	// LogfilePriority is the lowest severity written to the file: alert, crit, debug,
	// emerg, err, info, notice or warning. "" means info. SyslogPriority is the same
	// for syslog, and SyslogFacility is the facility number.
	LogfilePriority, SyslogPriority string
	SyslogFacility                  int
	Debug                           bool
	// FileLine and FunctionName add the source location to each message.
	FileLine, FunctionName bool
	// Timestamp is on, off or hires.
	Timestamp string
	Subsys    []Subsys
	Blackbox  bool // enable the flight recorder
}

// A Warning describes a problem on one line of corosync.conf that does not stop the file from
// loading.
type Warning struct {
	File string
	Line int
	Text string
}

// String formats the warning with its file and line.
func (w Warning) String() string { return fmt.Sprintf("%s:%d: %s", w.File, w.Line, w.Text) }

// Token returns the effective token timeout. For a nodelist with n > 2 nodes, the timeout is
// token + (n-2) * token_coefficient. For fewer nodes, it is the value of token.
func (c *Config) Token() time.Duration {
	t := c.Timers.Token.Millis(DefaultToken)
	if n := len(c.Nodes); n > 2 {
		t += time.Duration(n-2) * c.Timers.TokenCoefficient.Millis(DefaultTokenCoefficient)
	}
	return t
}

// Port is the UDP port of a link.
func (c *Config) Port(link int) int {
	if p := c.Interfaces[link].Port; p != 0 {
		return p
	}
	return DefaultPort + link
}

// Links lists the numbers of the links in use, ascending.
func (c *Config) Links() []int {
	var out []int
	for l := range MaxLinks {
		used := len(c.Nodes) == 0 && (l == 0 || c.Interfaces[l].BindNet != "")
		for _, n := range c.Nodes {
			used = used || n.Addrs[l] != ""
		}
		if used {
			out = append(out, l)
		}
	}
	return out
}

// Families returns the allowed IP versions, in order of preference.
func (c *Config) Families() []int {
	v := c.IPVersion
	if v == "" {
		v = "ipv6-4"
		if c.Transport == UDP {
			v = "ipv4"
		}
	}
	switch v {
	case "ipv4":
		return []int{4}
	case "ipv6":
		return []int{6}
	case "ipv4-6":
		return []int{4, 6}
	}
	return []int{6, 4}
}

// broadcast is the IPv4 limited broadcast address.
var broadcast = netip.AddrFrom4([4]byte{255, 255, 255, 255})

// MulticastAddr returns the destination of multicast packets on a link. If broadcast is
// enabled, that is the broadcast address. Otherwise it is the configured multicast group
// or, by default, a group derived from the cluster name as in corosync.
func (c *Config) MulticastAddr(link int, v6 bool) netip.Addr {
	if c.Interfaces[link].Broadcast {
		return broadcast
	}
	if a := c.Interfaces[link].McastAddr; a.IsValid() {
		return a
	}
	var h uint32
	for i := range len(c.ClusterName) {
		h = h<<1 + uint32(c.ClusterName[i])
	}
	id := h&0xffff + uint32(link)
	if v6 {
		a := [16]byte{0: 0xff, 1: 0x15, 14: byte(id >> 8), 15: byte(id)}
		return netip.AddrFrom16(a)
	}
	return netip.AddrFrom4([4]byte{239, 192, byte(id >> 8), byte(id % 255)})
}
