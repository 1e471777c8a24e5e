// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// Errors returned for administrators' requests.
var (
	// ErrVotes indicates that a requested number of votes is out of range, is lower than
	// the votes that are present, or would make the partition lose quorum.
	ErrVotes = fmt.Errorf("%w: votes out of range", messaging.ErrInvalid)
)

// A Core holds one node's view of the votes. It is not safe for concurrent use.
type Core struct {
	cfg     Config
	nodes   map[messaging.NodeID]*node
	members []messaging.NodeID
	quorate bool
	quorum  uint32
	// These are the expected votes that carry over to the next membership. The value in
	// effect now is stored in Core.nodes.
	expected uint32
	barrier  uint32 // lower limit for allow_downscale
	tracked  uint32 // highest expected votes ever
	wfa      bool   // wait_for_all is withholding quorum
	first    bool
	window   bool             // the last_man_standing window is running
	device   Flags            // this node's current device flags, which may not be announced yet
	between  bool             // the ring has changed and the members' Info is pending
	tieNode  messaging.NodeID // tie breaker chosen when this node was last quorate
	epoch    uint64           // ring number at which tieNode was chosen
	tie      messaging.NodeID // tie breaker of the latest quorate view known to any member
	ring     uint64           // number of this view's ring
	base     uint64           // epoch at which the expected votes were lowered
	full     uint32           // expected votes as configured at the start
	inside   electorate       // the members that count toward the lowered quorum
	settling bool             // after a reload, the expected votes may drop to the configured value
}

type node struct {
	info   Info
	member bool
}

// New creates a quorum state machine that knows only the local node.
func New(cfg Config) (*Core, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.ExpectedVotes == 0 {
		cfg.ExpectedVotes = max(cfg.Votes, 1)
	}
	c := &Core{
		cfg: cfg, nodes: map[messaging.NodeID]*node{}, wfa: cfg.WaitForAll, first: true, quorate: cfg.Off,
		barrier: cfg.ExpectedVotes, full: cfg.ExpectedVotes, tracked: cfg.Tracked,
	}
	expected := cfg.ExpectedVotes
	if cfg.Tracking {
		expected = max(expected, cfg.Tracked)
	}
	c.expected = expected
	c.nodes[cfg.Self] = &node{info: Info{Votes: cfg.Votes, Expected: expected}, member: true}
	c.members = []messaging.NodeID{cfg.Self}
	c.device = initialDeviceFlags(cfg.Device)
	return c, nil
}

// initialDeviceFlags returns the flags of a quorum device that is registered but has not reported
// a vote yet.
func initialDeviceFlags(d Device) (f Flags) {
	if d.Name == "" {
		return 0
	}
	if d.MasterWins {
		f = FlagDeviceMasterWins
	}
	return f | FlagDeviceRegistered
}

// Info returns the state that this node announces to the others.
func (c *Core) Info() Info {
	in := c.nodes[c.cfg.Self].info
	in.Flags, in.Tie, in.Epoch = c.device, c.tieNode, c.epoch
	in.Base, in.Expected = c.base, c.expected
	for _, f := range []struct {
		on  bool
		bit Flags
	}{{c.quorate, FlagQuorate}, {c.wfa, FlagWaitForAll}, {c.first, FlagFirst}} {
		if f.on {
			in.Flags |= f.bit
		}
	}
	return in
}

// Synced installs the membership of the ring with the given sequence number, using the
// Info that each member announced. A member whose Info is missing has no votes.
func (c *Core) Synced(seq uint64, members []messaging.NodeID, infos map[messaging.NodeID]Info) []Action {
	var out []Action
	lost := false
	for id, n := range c.nodes {
		now := slices.Contains(members, id)
		lost = lost || n.member && !now
		n.member = now
	}
	c.members, c.settling = slices.Clone(members), false
	slices.Sort(c.members)
	if len(members) > 1 {
		c.first = false
	}
	for _, id := range c.members {
		in, ok := infos[id]
		if !ok {
			in = Info{Expected: c.cfg.ExpectedVotes}
			if id == c.cfg.Self {
				in = c.nodes[id].info // keep this node's own Info for its next announcement
			}
		}
		c.storeInfo(id, in)
	}
	c.ring, c.between = seq, false
	c.adoptLatestView()
	out = c.recalculate(out, false)
	switch {
	case c.cfg.LastManStanding && (lost || c.window) && c.quorate:
		c.window = true
		out = append(out, &StartWindow{c.cfg.Window})
	case c.window && !c.quorate:
		c.window = false
		out = append(out, &StopWindow{})
	}
	return out
}

// storeInfo stores the Info of one member.
func (c *Core) storeInfo(id messaging.NodeID, in Info) {
	in.Votes, in.Expected = min(in.Votes, MaxVotes), min(in.Expected, maxSum)
	n := c.nodes[id]
	if n == nil {
		n = &node{}
		c.nodes[id] = n
	}
	n.info, n.member = in, in.Flags&FlagLeaving == 0
	if c.cfg.LastManStanding && in.Votes > 1 {
		c.cfg.LastManStanding = false // last_man_standing assumes one vote per node
	}
}

// Update applies the votes and device flags that a member announced between membership
// changes. It must be called in the total order.
func (c *Core) Update(from messaging.NodeID, in Info) []Action {
	n := c.nodes[from]
	if n == nil || !slices.Contains(c.members, from) {
		return nil
	}
	n.info.Flags, n.info.Votes = in.Flags, min(in.Votes, MaxVotes)
	if c.settling && c.shouldRestoreExpected() {
		c.settling = false
		return c.SetExpected(c.cfg.ExpectedVotes)
	}
	return c.recalculate(nil, false)
}

// shouldRestoreExpected reports whether the expected votes should drop back to the configured
// value. They should if they were raised only by extra votes, and a reload has removed
// those votes.
func (c *Core) shouldRestoreExpected() bool {
	votes, _ := c.nodeVotes()
	if c.device&FlagDeviceRegistered != 0 {
		votes += c.cfg.Device.Votes
	}
	return votes <= c.cfg.ExpectedVotes && c.nodes[c.cfg.Self].info.Expected > c.cfg.ExpectedVotes
}

// Left records that nodes announced their departure.
func (c *Core) Left(ids []messaging.NodeID) []Action {
	if !c.cfg.AllowDownscale || len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		if n := c.nodes[id]; n != nil {
			n.member = false
		}
	}
	before := c.nodes[c.cfg.Self].info.Expected
	return c.rebaseIfLowered(before, c.recalculate(nil, true))
}

// WindowExpired ends the last_man_standing window and lowers the expected votes to the
// current membership. It must be called in the total order, so that all members do the
// same.
func (c *Core) WindowExpired() []Action {
	c.window = false
	if !c.quorate || !c.cfg.LastManStanding {
		return nil
	}
	before := c.nodes[c.cfg.Self].info.Expected
	return c.rebaseIfLowered(before, c.recalculate(nil, true))
}

// CancelWaitForAll stops wait_for_all from withholding quorum.
func (c *Core) CancelWaitForAll() []Action {
	c.wfa = false
	return c.recalculate(nil, false)
}

// Poll records whether the device currently gives its vote to this node, and marks the
// device alive.
func (c *Core) Poll(cast bool) []Action {
	next := c.device | FlagDeviceAlive
	if cast {
		next |= FlagDeviceCast
	} else {
		next &^= FlagDeviceCast
	}
	return c.setDevice(next)
}

// DeviceStale withdraws the quorum device's vote after a ring change, because the vote was
// given to the previous membership. Quorum is not recalculated until the new members have
// announced their state.
func (c *Core) DeviceStale() {
	c.device &^= FlagDeviceCast
	c.between = true
}

// DeviceAnswered records the device's answer during a ring change, without
// recalculating quorum. The answer is announced with this node's next Info.
func (c *Core) DeviceAnswered(cast bool) {
	if c.device&FlagDeviceRegistered == 0 {
		return
	}
	c.device = (c.device | FlagDeviceAlive) &^ FlagDeviceCast
	if cast {
		c.device |= FlagDeviceCast
	}
}

// DeviceLost withdraws the device's vote because the device did not poll in time.
func (c *Core) DeviceLost() []Action {
	return c.setDevice(c.device &^ (FlagDeviceAlive | FlagDeviceCast))
}

// Unregister removes the device permanently (corosync-quorumtool -f).
func (c *Core) Unregister() []Action {
	return c.setDevice(0)
}

func (c *Core) setDevice(f Flags) []Action {
	if c.cfg.Device.Name == "" || c.device&FlagDeviceRegistered == 0 || f == c.device {
		return nil
	}
	gained := f&^c.device&FlagDeviceCast != 0
	c.device = f
	if c.between && gained {
		// The device's vote is for the next ring, so it must not be added to the votes of
		// the previous membership. For example, node 2 is alone and then merges with the
		// quorate nodes 1, 3 and 4. The device votes for the ring of all four. If that
		// vote counted at once, node 2 would be quorate on its own until the other nodes
		// had announced their state.
		return []Action{&Tell{}}
	}
	return c.recalculate([]Action{&Tell{}}, false)
}

// DeviceAlive reports whether the quorum device is reporting its vote regularly.
func (c *Core) DeviceAlive() bool { return c.device&FlagDeviceAlive != 0 }

// DeviceDecides reports whether the quorum of a partition with these members depends on
// the device's vote, according to the last known votes.
func (c *Core) DeviceDecides(members []messaging.NodeID) bool {
	if c.device&FlagDeviceRegistered == 0 || c.cfg.Off {
		return false
	}
	votes := c.votesOf(members)
	need := (c.expected + 2) / 2
	return votes < need && (c.cfg.Device.MasterWins || votes+c.cfg.Device.Votes >= need)
}

// Hopeless reports whether a partition with the given members would lack quorum even with
// the quorum device's vote. It uses the last known votes of each member.
func (c *Core) Hopeless(members []messaging.NodeID) bool {
	if c.cfg.Off || c.cfg.TwoNode || c.cfg.Device.MasterWins {
		return false
	}
	return 2*(c.votesOf(members)+c.cfg.Device.Votes) < c.expected
}

// votesOf sums the votes of the given nodes. A node that has never been seen counts as
// one vote.
func (c *Core) votesOf(members []messaging.NodeID) (votes uint32) {
	for _, id := range members {
		if n := c.nodes[id]; n != nil {
			votes += n.info.Votes
		} else {
			votes++
		}
	}
	return votes
}

// CheckExpected returns an error if the expected votes cannot be set to v. It uses only
// information from the total order, so all members give the same answer.
func (c *Core) CheckExpected(v uint32) error {
	total := c.orderedTotal()
	if v < total || v == 0 {
		return fmt.Errorf("%w: %d expected votes is less than the %d votes present", ErrVotes, v, total)
	}
	if v > MaxVotes {
		return fmt.Errorf("%w: the maximum is %d", ErrVotes, MaxVotes)
	}
	if c.quorate && total < max((v+2)/2, (total+2)/2) && !c.isTwoNodeActive() {
		return fmt.Errorf("%w: with %d expected votes, this partition of %d votes would lose quorum", ErrVotes, v, total)
	}
	return nil
}

// SetExpected changes the expected votes. It must be called in the total order, so that
// all members change them at the same point.
func (c *Core) SetExpected(v uint32) []Action {
	if v == 0 || v > MaxVotes {
		return nil
	}
	before := c.nodes[c.cfg.Self].info.Expected
	c.cfg.ExpectedVotes, c.barrier = v, v
	if c.cfg.Tracking {
		v = max(v, c.tracked)
	}
	c.setAllExpected(v)
	if v < before {
		c.base, c.inside = 0, electorate{} // an administrator lowered the votes explicitly, so all members count again
	}
	return c.rebaseIfLowered(before, c.recalculate(nil, false))
}

// CheckVotes returns an error if a node cannot be given the requested number of votes.
func (c *Core) CheckVotes(id messaging.NodeID, votes uint32) error {
	n := c.nodes[id]
	switch {
	case n == nil:
		return fmt.Errorf("%w: node %d was never seen", messaging.ErrNoNode, id)
	case votes > MaxVotes:
		return fmt.Errorf("%w: the maximum is %d", ErrVotes, MaxVotes)
	}
	total := c.orderedTotal()
	if n.member {
		total = total - n.info.Votes + votes
	}
	if need := max((c.highestExpected()+2)/2, (total+2)/2); need > total && !c.isTwoNodeActive() {
		return fmt.Errorf("%w: with %d votes for node %d, the %d votes present would not reach the quorum of %d",
			ErrVotes, votes, id, total, need)
	}
	return nil
}

// SetVotes changes the votes of one node. It must be called in the total order.
func (c *Core) SetVotes(id messaging.NodeID, votes uint32) []Action {
	n := c.nodes[id]
	if n == nil || votes > MaxVotes {
		return nil
	}
	n.info.Votes = votes
	if id == c.cfg.Self {
		c.cfg.Votes = votes
	}
	if votes > 1 {
		c.cfg.LastManStanding = false
	}
	return c.recalculate(nil, false)
}

// Reconfigure applies the options that can change at run time: the votes, the expected
// votes, the quorum device, and two_node together with the wait_for_all that it implies.
// It must be called in the total order.
//
// An administrator may have given nodes more votes than configured, which raises the
// expected votes. In that case the expected votes drop again once the members have
// announced their configured votes.
func (c *Core) Reconfigure(cfg Config) []Action {
	cfg, _ = cfg.Normalize()
	if cfg.validate() != nil || cfg.ExpectedVotes == 0 {
		return nil
	}
	if c.cfg.TwoNode != cfg.TwoNode {
		if c.cfg.WaitForAll != cfg.WaitForAll {
			c.cfg.WaitForAll = cfg.WaitForAll
			c.wfa = false
		}
		c.cfg.TwoNode = cfg.TwoNode
	}
	if c.cfg.Device != cfg.Device {
		c.cfg.Device = cfg.Device
		c.device = initialDeviceFlags(cfg.Device)
	}
	c.full = cfg.ExpectedVotes
	self := c.nodes[c.cfg.Self]
	changed := c.cfg.ExpectedVotes != cfg.ExpectedVotes
	c.cfg.Votes, self.info.Votes = cfg.Votes, cfg.Votes
	c.settling = true
	out := []Action{&Tell{}}
	if changed {
		return append(out, c.SetExpected(cfg.ExpectedVotes)...)
	}
	return c.recalculate(out, false)
}
