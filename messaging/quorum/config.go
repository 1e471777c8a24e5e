// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging"
)

// MaxVotes is the upper limit for a node's votes. It also limits the expected votes, whether they
// are configured or set at run time.
const MaxVotes = 1 << 20

// maxSum caps any sum of votes. It must exceed the total votes of the largest possible cluster, including a quorum
// device. Otherwise the expected votes could be capped below the real total, and two partitions could each appear to
// have a majority.
const maxSum = 512 * MaxVotes

// DefaultWindow is the default time that last_man_standing waits after losing a node
// before it lowers the expected votes.
const DefaultWindow = 10 * time.Second

// Config is the quorum section of corosync.conf as this node reads it.
type Config struct {
	Self  messaging.NodeID
	Votes uint32
	// NodeVotes holds the votes of every node in the nodelist. It is empty if there is no nodelist,
	// and must not be modified.
	NodeVotes map[messaging.NodeID]uint32
	// ExpectedVotes is the total of the votes of all nodes and the device.
	ExpectedVotes uint32
	// TwoNode lets either node of a two-node cluster be quorate on its own. It implies WaitForAll, unless WaitForAll is
	// explicitly disabled. TwoNode must not be set if more than two nodes are configured.
	TwoNode bool
	// WaitForAll withholds quorum after startup until all nodes have been seen at the
	// same time.
	WaitForAll bool
	// If AutoTieBreaker is set, a partition with exactly half of the votes is quorate if it contains the tie breaker
	// node.
	//
	// The tie breaker is chosen among the members of the last quorate partition. By default it is the member with
	// the lowest ID. If TieHighest is set, it is the member with the highest ID. If the TieBreakers list is not
	// empty, the tie breaker is instead the first listed node that is a member.
	AutoTieBreaker bool
	TieBreakers    []messaging.NodeID
	TieHighest     bool
	// LastManStanding lets a quorate partition lower the expected votes after it has lost nodes.
	// Before it does so, the partition must stay quorate for the time in the Window field.
	LastManStanding bool
	Window          time.Duration
	// AllowDownscale lowers the expected votes when a node leaves cleanly, but not below
	// the configured value. It implies the option Tracking.
	AllowDownscale bool
	// The Tracking field enables expected_votes_tracking. With that option, a node remembers its highest number of
	// expected votes, even across restarts. The caller must save the value whenever it gets a [Track] action. At the
	// next start, the caller passes the saved value in the Tracked field.
	Tracking bool
	Tracked  uint32
	// Device is the quorum device. An empty name means that there is none.
	Device Device
	// DeviceID identifies the quorum device in this configuration. "No quorum device" has its own ID, so that
	// adding or removing a device counts as a change. A DeviceID of 0 disables the tracking of device changes.
	//
	// AgreedDevice describes the device that the cluster was using before this node started. The caller sets the
	// field to the value that it saved from the last [Agreed] action, if there was one.
	DeviceID     uint64
	AgreedDevice DeviceTerms
	// The Off field disables vote counting. Every partition is then quorate, as in corosync without
	// a quorum provider.
	Off bool
}

// A Device is the configuration of a quorum device.
type Device struct {
	Name  string
	Votes uint32
	// MasterWins makes a partition quorate, regardless of its votes, if one of its
	// nodes has the device's vote.
	MasterWins bool
}

// Normalize enables the options that other options imply, and disables options that conflict. The returned strings
// describe the changes. Normalize does not handle the combinations that corosync treats as fatal errors, because
// the configuration parser has already rejected them.
func (c Config) Normalize() (Config, []string) {
	var notes []string
	if c.TwoNode && c.AutoTieBreaker {
		c.TwoNode = false
		notes = append(notes, "two_node is off because it cannot be combined with auto_tie_breaker")
	}
	if c.TwoNode && c.Device.Name != "" {
		c.TwoNode = false
		notes = append(notes, "two_node is off because it cannot be combined with a quorum device")
	}
	if c.AutoTieBreaker && c.ExpectedVotes%2 == 1 && !c.WaitForAll {
		c.AutoTieBreaker = false
		notes = append(notes, "auto_tie_breaker is off because it needs wait_for_all when the number of votes is odd")
	}
	if c.LastManStanding && c.Votes > 1 {
		c.LastManStanding = false
		notes = append(notes, "last_man_standing is off because it needs one vote per node")
	}
	c.Tracking = c.Tracking || c.AllowDownscale
	if c.Window == 0 {
		c.Window = DefaultWindow
	}
	return c, notes
}

// ChangesVotesOf reports whether any node has a different number of votes in this configuration
// than in the old one. Added and removed nodes are ignored.
func (c Config) ChangesVotesOf(old Config) bool {
	for id, votes := range c.NodeVotes {
		if before, listed := old.NodeVotes[id]; listed && before != votes {
			return true
		}
	}
	return false
}

// addsNodesTo reports whether this configuration lists a node that the old nodelist lacks.
func (c Config) addsNodesTo(old Config) bool {
	for id := range c.NodeVotes {
		if _, listed := old.NodeVotes[id]; !listed && len(old.NodeVotes) > 0 {
			return true
		}
	}
	return false
}

func (c *Config) validate() error {
	if c.Self == 0 || c.Votes > MaxVotes || c.ExpectedVotes > MaxVotes || c.Device.Votes > MaxVotes || c.Tracked > maxSum {
		return fmt.Errorf("quorum: invalid configuration (node ID %d, votes %d, device votes %d, expected votes %d): "+
			"the node ID must not be 0, and no number of votes may exceed %d",
			c.Self, c.Votes, c.Device.Votes, c.ExpectedVotes, MaxVotes)
	}
	return nil
}

// Info is the state that a node announces after each membership change and whenever its
// device's vote changes.
type Info struct {
	Votes    uint32
	Expected uint32
	Flags    Flags
	// The Epoch field is the sequence number of the last ring in which the sending node had quorum. Epoch is 0 if
	// the node has not had quorum since it started. Sequence numbers increase even across restarts, so the node
	// with the highest Epoch had quorum most recently.
	Epoch uint64
	// The Memory field tells the other members which tie breaker and expected votes the sender has agreed to (see
	// [Rule]). It is nil for a member whose announcement is missing.
	Memory *Memory
	// Device describes the sender's quorum device. IsDeviceAgreed is set if the sender knows that the whole
	// cluster has adopted that device.
	Device         DeviceTerms
	IsDeviceAgreed bool
}

// Flags describe a node's state. The bits match those of votequorum.
type Flags uint32

// The bits of a Flags value.
const (
	FlagQuorate          Flags = 1
	FlagLeaving          Flags = 2
	FlagWaitForAll       Flags = 4 // wait_for_all is not satisfied yet
	FlagFirst            Flags = 8 // this node has not seen any other node yet
	FlagDeviceRegistered Flags = 16
	FlagDeviceAlive      Flags = 32 // the device reports its vote regularly
	FlagDeviceCast       Flags = 64 // this node has the device's vote
	FlagDeviceMasterWins Flags = 128
)

// DeviceText formats a node's device flags as corosync-quorumtool does: A (alive), V
// (votes) and MW (master wins), each prefixed with N if it is not set.
func (f Flags) DeviceText() string {
	if f&FlagDeviceRegistered == 0 {
		return "NR"
	}
	text := ""
	for _, x := range []struct {
		bit  Flags
		name string
	}{{FlagDeviceAlive, "A"}, {FlagDeviceCast, "V"}, {FlagDeviceMasterWins, "MW"}} {
		if text != "" {
			text += ","
		}
		if f&x.bit == 0 {
			text += "N"
		}
		text += x.name
	}
	return text
}

// Result is the quorum decision of a [Core].
type Result struct {
	Quorate       bool
	ExpectedVotes uint32
	Highest       uint32
	TotalVotes    uint32
	Quorum        uint32
	WaitForAll    bool
	Flags         []string
	Nodes         map[messaging.NodeID]uint32 // votes of the members
	Devices       map[messaging.NodeID]Flags  // flags of the members
	Device        Device                      // Name is "" if no device is registered
	DeviceCast    bool                        // this node has the device's vote
}

// An Action is one output of the state machine: *StartWindow, *StopWindow, *Waiting, *Tell, *Track,
// *Propose, *Confirm, *Agreed or *Unconfirmed.
type Action interface{ action() }

// A StartWindow action starts the last_man_standing timer. When the timer fires, the
// caller must multicast a message, so that all members call [Core.WindowExpired] at the
// same point in the total order.
type StartWindow struct{ After time.Duration }

// StopWindow cancels the timer started by StartWindow.
type StopWindow struct{}

// A Waiting action reports that wait_for_all is withholding quorum.
type Waiting struct{ Total, Expected uint32 }

// A Tell action asks the caller to multicast this node's [Info]. All members pass that
// Info to [Core.Update].
type Tell struct{}

// A Track action asks the caller to save the expected votes on disk, because they have reached a new maximum (see
// Config.Tracking).
type Track struct{ Votes uint32 }

// A Propose action asks the caller to multicast a rule. All members, including this node, pass
// the rule to [Core.Proposed].
type Propose struct{ Rule Rule }

// A Confirm action asks the caller to multicast a proposal's ID, which tells the other members that
// this node has recorded the proposal. All members, including this node, pass the ID to
// [Core.Confirmed].
type Confirm struct{ ID RuleID }

func (*Propose) action()     {}
func (*Confirm) action()     {}
func (*StartWindow) action() {}
func (*StopWindow) action()  {}
func (*Waiting) action()     {}
func (*Tell) action()        {}
func (*Track) action()       {}
