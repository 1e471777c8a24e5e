// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/election"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

// Config holds the settings of a controller.
type Config struct {
	Self    messaging.NodeID
	Name    string // the name of this node
	Cluster string // cluster_name from corosync.conf, or ""
	Version string // the program's version, for the dc-version property
	// BootID identifies the current boot of the machine. It is empty if that is not known.
	BootID string

	// Lease is the watchdog lease that the previous controller process on this machine stored. The field is zero
	// if the previous controller disarmed the watchdog, or if no lease has been stored during the current boot.
	Lease step.Lease
	// Memory is the last [step.SaveMemory] of the current boot, and Terms is the last [step.SaveTerms].
	Memory roll.Memory
	Terms  terms.File
	// StartStandby is the value that this node's permanent attribute "standby" must get before the node runs
	// resources. It is "on", "off", or "" to leave the attribute unchanged.
	StartStandby string
	// NewID returns a new UUID in its 36-character form.
	NewID func() string
	// Grace is how long the DC waits for a lost controller to restart if the controller's node is still in the
	// ring. After that time, the node counts as failed.
	Grace time.Duration
	// Isolation applies only if fencing is disabled. It is how long the DC waits before recovering the resources
	// of a lost node. The wait is needed because the lost node might still be running in a partition without
	// quorum, and might still be stopping its resources. If those resources are slow to stop, the DC waits longer,
	// but at most for IsolationLimit.
	Isolation, IsolationLimit time.Duration
}

// DefaultConfig returns a configuration with the default timeouts and limits.
func DefaultConfig(self messaging.NodeID, name string, newID func() string) Config {
	return Config{
		Self: self, Name: name, NewID: newID, Version: "2.1.5-quorate",
		Grace:     3 * time.Second,
		Isolation: 120 * time.Millisecond, IsolationLimit: 3 * time.Second,
	}
}

// A Cluster is one controller's view of the cluster. Package crmd/core maintains most of it.
type Cluster struct {
	Cfg     Config
	Now     step.Time // the time of the current event
	Boot    string    // identifies this controller process
	Started time.Duration
	State   fsa.State

	// The controllers' process group and the ring.
	Member  messaging.MemberID // this controller, or zero while it is not in the group
	Members []messaging.MemberID
	Ring    messaging.RingID // the ring of the group's last configuration change

	// RingSince is when Ring last changed.
	RingSince  time.Duration
	Timeouts   step.RingTimeouts // zero until the shell has reported them
	Quorum     messaging.QuorumView
	HaveQuorum bool
	WatchesSBD bool // this node watches its slots on SBD disks
	// WasQuorate is set if this node has had quorum since its controller joined the group. It is cleared if quorum is lost
	// only because the cluster has fenced other nodes.
	WasQuorate bool
	// LastQuorum lists the members of the most recent ring in which this node had quorum. A member is removed from
	// the list when it leaves the ring.
	LastQuorum []messaging.NodeID
	// QuorumByMerge is when this node last gained quorum because other nodes entered its ring. It is cleared as
	// soon as all the expected nodes are in the ring.
	QuorumByMerge peer.Mark
	Peers         *peer.Cache
	Election      *election.Election
	Speakers      wire.Speakers      // the protocol versions that the members support
	DC            messaging.MemberID // zero while there is no DC

	// The roll call. Round names the group's membership, Rounds counts its changes, and RoundSince is when the round began.
	Roll       *roll.Member
	Round      string
	Rounds     int
	RoundSince time.Duration
	// Executors maps the remote nodes to which this node is connected to their executors.
	Executors map[roll.Machine]step.Machine
	Terms     *terms.Book

	// This node's own progress, which package crmd/local maintains. IsAccepted is set from the time that the DC has accepted the node,
	// and HasJoined once the node has confirmed that. IsFenced is set if the node has heard of its own fencing.
	IsAccepted, HasJoined, IsLeaving, IsFenced bool

	// Settled is set once a DC has run the scheduler, which ends the cluster's cold start.
	Settled bool

	// The latest CIB and its cluster options.
	Root    *etree.Element
	Version cib.Version
	Stale   bool // the CIB watch has failed, so Root may be out of date
	Seen    Index
	Options options.Cluster
	// timedOptionsAt is the time for which Options was evaluated. It is zero if no option depends on the time.
	timedOptionsAt time.Time
	// CIBCheck records whether Root is known to hold every acknowledged write.
	CIBCheck CIBCheck

	// MentionsUnfencing is set if any setting has the value "unfencing". Most clusters then need not unpack the CIB before a start.
	MentionsUnfencing bool
	configuration     *status.Cluster // see [Cluster.Configuration]

	// Fences is this node's log of fencing operations.
	Fences *fencing.Log
	// FenceAgents caches the metadata of the fence agents on this node.
	FenceAgents fencing.Agents

	out    []step.Action
	token  step.Token
	writes map[step.Token]func(cib.Version, error)
	told   uint64 // the number of events sent to alert agents
}

// New returns a view that has no nodes yet.
func New(cfg Config, now step.Time) *Cluster {
	c := &Cluster{
		Cfg: cfg, Now: now, Started: now.Mono, Boot: cfg.NewID(), State: fsa.Starting,
		Peers: peer.New(), Election: election.New(), Fences: fencing.NewLog(), Options: options.Read(nil, time.Time{}),
		Executors: map[roll.Machine]step.Machine{}, writes: map[step.Token]func(cib.Version, error){},
		Terms: terms.New(strings.ToLower(cfg.Name), cfg.Terms, cfg.NewID),
	}
	c.Roll = roll.New(c.Self(), c.Boot, cfg.Memory)
	return c
}

// Take returns the actions that were emitted since the last call.
func (c *Cluster) Take() []step.Action {
	c.flush()
	out := c.out
	c.out = nil
	return out
}

// Emit queues an action, which the controller's I/O code will execute.
func (c *Cluster) Emit(a step.Action) {
	c.flush()
	c.out = append(c.out, a)
}

// Log emits a log message.
func (c *Cluster) Log(l step.Level, msg string, attrs ...any) {
	c.Emit(step.Log{Level: l, Msg: msg, Attrs: attrs})
}

// Send multicasts a message to all controllers, including this one.
func (c *Cluster) Send(m *wire.Message) {
	m.V = c.Speakers.Version()
	c.Emit(step.Send{Msg: m})
}

// NextToken returns a new, unique token.
func (c *Cluster) NextToken() step.Token {
	c.token++
	return c.token
}

// Input applies an input to the controller's state machine.
func (c *Cluster) Input(in fsa.Input, cause string) {
	next, ok := fsa.Next(c.State, in)
	if !ok || next == c.State {
		return
	}
	c.Emit(step.StateChanged{From: c.State, To: next, Input: in, Cause: cause})
	c.State = next
}

// Devices returns the fence devices with their parameters for the given node, or for no
// particular node if the name is empty.
func (c *Cluster) Devices(on string) []fencing.Device {
	devices := c.FenceAgents.Devices(c.Root, c.Now.Wall, on)
	for i, d := range devices {
		if wait := fencing.WatchdogWait(c.Options); wait > 0 && d.Agent == fencing.WatchdogAgent {
			devices[i] = fencing.WatchdogFor(d, wait, c.Timeouts.Reform())
		}
	}
	return devices
}

// UUID returns this node's ID in the CIB.
func (c *Cluster) UUID() string { return strconv.FormatUint(uint64(c.Cfg.Self), 10) }

// Runs reports whether the CIB shows a resource that is or may be active on a node.
func (c *Cluster) Runs(uuid string) bool {
	for r := range document.All(c.NodeState(uuid), "lrm_resource") {
		if history.MayRun(r) {
			return true
		}
	}
	return false
}

// MissesNode reports whether a node that is expected to be up is outside the ring.
func (c *Cluster) MissesNode() bool {
	return slices.ContainsFunc(c.Peers.All(), func(n *peer.Node) bool { return !n.Ring && !c.IsExpectedDown(n) })
}

// MayRunAsMember reports whether a cluster node might be running. That is the case if the CIB expects the node to be a
// member, or shows active resources on the node.
func (c *Cluster) MayRunAsMember(uuid string) bool {
	return document.Get(c.NodeState(uuid), "expected") == "member" || c.Runs(uuid)
}

// NodeState returns a node's node_state element, or nil if it has none.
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

// HasHistory reports whether the CIB has an operation history for a node, even an empty one.
func (c *Cluster) HasHistory(uuid string) bool {
	return document.Child(c.NodeState(uuid), "lrm") != nil
}

// TellFencings sends this node's fencing history to all controllers.
func (c *Cluster) TellFencings() {
	c.Send(&wire.Message{FenceHistory: &wire.FenceHistory{Events: c.Fences.History(""), SwitchOns: c.Fences.SwitchOns(c.Now.Mono)}})
}
