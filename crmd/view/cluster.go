// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/election"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// Config is what a controller is given.
type Config struct {
	Self    messaging.NodeID
	Name    string // of this node
	Cluster string // cluster_name of corosync.conf, or ""
	Version string // of the program, for dc-version
	// BootID identifies the current boot of the machine. It is empty if that is not known.
	BootID string
	// NewID makes an identifier that nobody else has: 36 characters, a UUID.
	NewID func() string
	// Grace is how long the DC waits for the controller of a node that is still in
	// the ring to come back before the node counts as failed.
	Grace time.Duration
	// Isolation is how long the DC waits, where nothing will be fenced, before it
	// acts on a node that left the ring: the node may be cut off only, and be
	// stopping its resources because it has no quorum. It waits longer where what ran
	// there takes longer, up to IsolationLimit.
	Isolation, IsolationLimit time.Duration
	// NodeLimit is the number of operations in flight on one node.
	NodeLimit int
}

// DefaultConfig returns a configuration with the usual times.
func DefaultConfig(self messaging.NodeID, name string, newID func() string) Config {
	return Config{
		Self: self, Name: name, NewID: newID, Version: "2.1.5-quorate",
		Grace:     3 * time.Second,
		Isolation: 120 * time.Millisecond, IsolationLimit: 3 * time.Second,
		NodeLimit: 8,
	}
}

// A Cluster is one controller's view. Only crmd/core writes its fields.
type Cluster struct {
	Cfg     Config
	Now     step.Time // of the present event
	Boot    string    // names this run of the controller
	Started time.Duration
	State   fsa.State

	// The group of the controllers, and the ring.
	Member  messaging.MemberID // this controller, zero while not in the group
	Members []messaging.MemberID
	Ring    messaging.RingID // of the group's last configuration change
	// RingSince is when Ring changed last.
	RingSince  time.Duration
	Timeouts   step.RingTimeouts // zero until the shell has reported them
	Quorum     messaging.QuorumView
	HaveQuorum bool
	WatchesSBD bool // this node watches its mailboxes on SBD disks
	WasQuorate bool // at some time since this controller joined the group
	Peers      *peer.Cache
	Election   *election.Election
	Speakers   wire.Speakers      // which version of the messages all members know
	DC         messaging.MemberID // zero while there is none

	// Nodes holds the lifecycle of each node. It outlives a change of the DC.
	Nodes nodes.Registry
	// LostAt and RingLostAt held the times at which controllers and nodes were lost.
	//
	// Deprecated: The controller keeps this in Nodes, and neither reads nor writes these maps.
	LostAt, RingLostAt map[messaging.NodeID]time.Duration
	// ExpectDown and Left held the nodes that were shut down or fenced.
	//
	// Deprecated: The controller keeps this in Nodes, and neither reads nor writes these maps.
	ExpectDown, Left map[messaging.NodeID]bool
	// InDoubt and Untold held the nodes that stayed in the ring after they were fenced.
	//
	// Deprecated: The controller keeps this in Nodes, and neither reads nor writes these maps.
	InDoubt, Untold map[messaging.NodeID]Doubt
	// Settled reports whether the cluster is past its cold start: a DC has computed.
	Settled bool

	// The CIB as last seen, and what it says of the cluster's options.
	Root    *etree.Element
	Version cib.Version
	Stale   bool // the document is not watched now
	Seen    Index
	Options options.Cluster

	// Fences is what every node knows of fencing operations.
	Fences *fencing.Log
	// FenceAgents is what the fence agents of this node say of themselves.
	FenceAgents fencing.Agents

	out   []step.Action
	token step.Token
	told  uint64 // events that alert agents were told of
}

// A Doubt is about a node that a device has fenced, by its own word, and that is in the
// ring still.
//
// Deprecated: The controller no longer uses this type.
type Doubt struct {
	Event  fencing.Event
	Member messaging.MemberID // its controller then, which is to stop what runs there
	Until  time.Duration      // when it ends
	// CutsOff reports whether the device cuts nodes off from what they share, so that the
	// machine may run on.
	CutsOff bool
	Refuted bool // this DC has told all that the device was wrong
}

// New makes a view in which nobody was seen yet.
func New(cfg Config) *Cluster {
	c := &Cluster{
		Cfg: cfg, State: fsa.Starting, Peers: peer.New(), Election: election.New(), Fences: fencing.NewLog(),
		LostAt: map[messaging.NodeID]time.Duration{}, RingLostAt: map[messaging.NodeID]time.Duration{},
		ExpectDown: map[messaging.NodeID]bool{}, Left: map[messaging.NodeID]bool{},
		InDoubt: map[messaging.NodeID]Doubt{}, Untold: map[messaging.NodeID]Doubt{},
		Options: options.Read(nil, time.Time{}),
	}
	c.Nodes.OnChange = c.logTransition
	return c
}

// Take returns the actions since the last call.
func (c *Cluster) Take() []step.Action {
	out := c.out
	c.out = nil
	return out
}

// Emit asks the shell for an action.
func (c *Cluster) Emit(a step.Action) { c.out = append(c.out, a) }

// Log writes a line into the log.
func (c *Cluster) Log(l step.Level, msg string, attrs ...any) {
	c.Emit(step.Log{Level: l, Msg: msg, Attrs: attrs})
}

// Send multicasts a message to all controllers, this one included.
func (c *Cluster) Send(m *wire.Message) {
	m.V = c.Speakers.Version()
	c.Emit(step.Send{Msg: m})
}

// NextToken returns a token that no other action has.
func (c *Cluster) NextToken() step.Token {
	c.token++
	return c.token
}

// Input steps the state machine.
func (c *Cluster) Input(in fsa.Input, cause string) {
	next, ok := fsa.Next(c.State, in)
	if !ok || next == c.State {
		return
	}
	c.Emit(step.StateChanged{From: c.State, To: next, Input: in, Cause: cause})
	c.State = next
}

// ReadOptions reads the cluster's options from the document again.
func (c *Cluster) ReadOptions() { c.Options = options.Read(c.Root, c.Now.Wall) }

// Devices lists the fence devices as they are configured for a node, or for none in particular.
func (c *Cluster) Devices(on string) []fencing.Device {
	devices := c.FenceAgents.Devices(c.Root, c.Now.Wall, on)
	for i, d := range devices {
		if wait := fencing.WatchdogWait(c.Options); wait > 0 && d.Agent == fencing.WatchdogAgent {
			devices[i] = fencing.WatchdogFor(d, wait, c.Timeouts.Reform())
		}
	}
	return devices
}

// UUID is the id that the CIB knows this node by.
func (c *Cluster) UUID() string { return strconv.FormatUint(uint64(c.Cfg.Self), 10) }

// Runs reports whether something runs on a node, or may, as far as the CIB knows.
func (c *Cluster) Runs(uuid string) bool {
	for r := range document.All(c.NodeState(uuid), "lrm_resource") {
		if history.Runs(history.Last(r)) {
			return true
		}
	}
	return false
}

// NodeState finds a node's entry in the status section, nil where there is none.
func (c *Cluster) NodeState(uuid string) *etree.Element {
	if c.Root == nil {
		return nil
	}
	status := document.Section(c.Root, "status")
	if status == nil {
		return nil
	}
	return document.ChildWith(status, "node_state", "id", uuid)
}

// TellFencings sends this node's history of fencing to all.
func (c *Cluster) TellFencings() {
	c.Send(&wire.Message{FenceHistory: &wire.FenceHistory{
		Events:      wireEvents(c.Fences.History("")),
		Heard:       wireEvents(c.Fences.Heard()),
		CutOff:      c.AwaitingUnfencing(),
		ListsCutOff: true,
	}})
}

// CutsOff reports whether a device cuts nodes off from disks or network, and leaves them
// running.
func (c *Cluster) CutsOff(device string) bool {
	return c.Root != nil && slices.ContainsFunc(c.Devices(""), func(d fencing.Device) bool { return d.ID == device && d.Unfences })
}

func wireEvents(list []fencing.Event) []wire.FenceEvent {
	out := make([]wire.FenceEvent, 0, len(list))
	for _, e := range slices.Backward(list) {
		out = append(out, wire.FenceEvent(e))
	}
	return out
}
