// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// Config configures an engine.
type Config struct {
	Self        messaging.NodeID
	Name        string
	ClusterName string
	Transport   string // as shown by status tools
	Version     string
	// ConfVersion is totem.config_version. The engine logs any node that has a different
	// value.
	ConfVersion uint64

	// Nodes lists the configured nodes, including this one. If it is empty, any node that
	// has the key may join, as with multicast and no nodelist.
	Nodes []Node
	Links []Link

	Totem totem.Config
	// TokenWarning is the interval at which a warning is logged while the token is overdue. 0 disables the warning.
	TokenWarning time.Duration

	Link   link.Config
	Quorum quorum.Config

	// Packer compresses message bodies. If it is nil, they are not compressed.
	Packer *compress.Packer

	Key  auth.Key
	Rand io.Reader
	// If StrictSource is set, the engine rejects a packet unless its source address belongs to the sender that the
	// packet names.
	StrictSource bool

	Clock clock.Clock
	Ring  RingStore
	Cmap  *cmap.Map
	// Wire opens the sockets. If the result implements [transport.Rewirer], the links can be
	// changed at run time.
	Wire func(transport.Handler) (transport.Wire, error)
	// Recorder is the size in bytes of each buffer (segment) in which the flight recorder keeps
	// recent protocol events. Zero selects the default, and a negative value disables recording.
	// DumpDir is the directory for recording files. If DumpDir is empty, no files are written.
	Recorder int
	DumpDir  string
	// Device configures the quorum device. Lease is how long a node may consider itself
	// quorate after it last received the token. If Lease is 0, the node stays quorate
	// until the membership changes.
	Device DeviceConfig
	Lease  time.Duration
	// NoAutomaticLease keeps the lease off even if fencing is disabled; see [messaging.FencingKey].
	NoAutomaticLease bool
	// Waived lists the rules that corosync.conf waives, and ProtectionsOff is the result of [conf.Config.ProtectionsOff].
	Waived         []conf.Rule
	ProtectionsOff []string
	// Tracker persists the highest value that the expected votes have ever had. Tracker may be nil.
	Tracker Tracker
	// SaveDevice persists which quorum device the cluster has adopted, and how many votes that device has.
	// SaveDevice may be nil.
	SaveDevice func(quorum.DeviceTerms) error
	// Digest is a hash of the corosync.conf settings that must be equal on all nodes.
	Digest reload.Digest
	// Read rereads the node's configuration for a reload. If it is nil, reloads are
	// rejected.
	Read func(context.Context) (*Draft, error)
	// ReadKey reads the key that a restart would use. It may be nil.
	ReadKey func() (auth.Key, error)
	// Stranded reports whether the machine has moved to new addresses while the daemon was running. Two conditions must
	// hold for a true result. First, the machine has lost the addresses that the engine uses. Second, the machine now
	// has the addresses that corosync.conf lists. The function may be nil.
	Stranded func(context.Context) bool
	// IsUnused reports whether it is certain that no controller has run on this machine since it booted. The engine calls
	// it for each new ring, so it must not block. It may be nil.
	IsUnused func() bool
	// ReopenLogs reopens the log files. It is nil if the daemon has no log files.
	ReopenLogs func() error
	Log        *slog.Logger
	// Announce receives corosync's traditional log messages, which administrators and their tools look for. If Announce
	// is nil, the messages are dropped.
	Announce func(Announcement)

	fencing string // the value of [messaging.FencingKey], or "" until a client sets it
}

// A Node is one configured node.
type Node struct {
	ID    messaging.NodeID
	Name  string
	Votes uint32
	Addrs map[int]netip.Addr // by link
}

// A Link holds this node's address and port on one of the cluster's networks.
type Link struct {
	Number int
	Local  netip.Addr
	Port   uint16
	// Group is the multicast group for packets to all nodes, or the zero value if the link
	// does not use multicast.
	Group netip.AddrPort
}

// linkConfig returns the configuration of the link monitor.
func (c *Config) linkConfig() link.Config {
	out := c.Link
	out.IgnoreRefusals = out.IgnoreRefusals || c.fencing == messaging.FencingSome || c.fencing == messaging.FencingNone
	for _, l := range c.Links {
		out.Group[l.Number] = l.Group.IsValid()
	}
	return out
}

// A RingStore persists the highest ring sequence number across restarts.
type RingStore interface {
	Load() (uint64, error)
	// Save returns after the number has been written to stable storage.
	Save(seq uint64) error
}

// An Announcement is a log message in corosync's wording.
type Announcement struct {
	Level  string // notice, warning, error
	Subsys string // MAIN, TOTEM, QUORUM, CPG …
	Text   string
}

func (c *Config) validate() error {
	var errs []error
	need := func(ok bool, what string) {
		if !ok {
			errs = append(errs, fmt.Errorf("engine: %s", what))
		}
	}
	need(c.Self != 0, "node id is missing")
	need(c.Clock != nil && c.Ring != nil && c.Wire != nil && c.Log != nil && c.Rand != nil,
		"the configuration must have a clock, a ring store, a transport, a logger and a source of randomness")
	need(len(c.Links) > 0, "no link is configured")
	found := len(c.Nodes) == 0
	for _, n := range c.Nodes {
		found = found || n.ID == c.Self
	}
	need(found, "this node is not in the nodelist")
	return errors.Join(errs...)
}

// quorumConfig returns the quorum settings together with the votes in the nodelist.
func (c *Config) quorumConfig() quorum.Config {
	q := c.Quorum
	q.NodeVotes = make(map[messaging.NodeID]uint32, len(c.Nodes))
	for _, n := range c.Nodes {
		q.NodeVotes[n.ID] = n.Votes
	}
	return q
}
