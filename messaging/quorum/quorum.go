// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A Core holds one node's view of the votes. It is not safe for concurrent use.
type Core struct {
	cfg     Config
	nodes   map[messaging.NodeID]*node
	members []messaging.NodeID
	quorate bool
	quorum  uint32
	// The expected field is the number of expected votes that this node will announce at the next membership change.
	// The number that is in use now is stored in Core.nodes.
	expected   uint32
	barrier    uint32 // lower limit for allow_downscale
	tracked    uint32 // highest expected votes ever
	wfa        bool   // wait_for_all is withholding quorum
	first      bool
	window     bool   // the last_man_standing window is running
	device     Flags  // this node's current device flags, which may not be announced yet
	between    bool   // the ring has changed and the members' Info is pending
	ring       uint64 // sequence number of the ring whose votes were last counted
	full       uint32 // expected votes as configured
	settling   bool   // a reload has allowed the expected votes to drop to the configured value
	reloadedBy origin // the origin of the last reload

	// The following fields are announced to the other members. For their meaning, see the fields
	// with the same names in [Info] and [Memory].
	epoch      uint64
	rule, next Rule
	informed   bool
	target     uint32
	caughtUp   bool

	accepted bool // this partition satisfies the quorum rules, or an administrator has overridden them
	round    round

	deviceChange   deviceChange
	peersMayShrink bool // see shrinkingpeers.go
}

type node struct {
	info     Info
	member   bool
	progress reloadProgress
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
		cfg: cfg, nodes: map[messaging.NodeID]*node{}, first: true, quorate: cfg.Off, peersMayShrink: cfg.stoppedShrinking(),
		barrier: cfg.ExpectedVotes, full: cfg.ExpectedVotes, tracked: cfg.Tracked, deviceChange: newDeviceChange(cfg),
	}
	expected := cfg.ExpectedVotes
	if cfg.Tracking {
		expected = max(expected, cfg.Tracked)
	}
	c.expected = expected
	c.nodes[cfg.Self] = &node{info: Info{Votes: cfg.Votes, Expected: expected}, member: true}
	c.members = []messaging.NodeID{cfg.Self}
	c.device = initialDeviceFlags(cfg.Device)
	c.accepted, c.wfa = !c.usesRules(), c.waitsForAll()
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
	in.Flags, in.Epoch, in.Expected = c.device, c.epoch, c.expected
	in.Device, in.IsDeviceAgreed = c.cfg.deviceTerms(), c.isDeviceAgreed()
	in.Memory = &Memory{
		Rule: c.rule, Next: c.next, Informed: c.informed, Target: c.target, Full: c.fullVotes(),
		PeersMayShrink: c.peersMayShrink, CaughtUp: c.caughtUp,
	}
	for _, f := range []struct {
		on  bool
		bit Flags
	}{{c.quorate, FlagQuorate}, {c.waitsForAll() && !c.quorate, FlagWaitForAll}, {c.first, FlagFirst}} {
		if f.on {
			in.Flags |= f.bit
		}
	}
	return in
}

// The Synced method installs a new membership. Its arguments are the ring's sequence number, the members, and the
// [Info] that each member announced. A remote member that has announced no Info counts as having no votes. If the
// local node's Info is missing, the method uses the copy that it stored earlier.
func (c *Core) Synced(seq uint64, members []messaging.NodeID, infos map[messaging.NodeID]Info) []Action {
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
	if len(members) > 2 {
		c.cfg.TwoNode = false // without a nodelist, more nodes can join than were configured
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
	c.compareDevices(slices.DeleteFunc(slices.Clone(c.members), func(id messaging.NodeID) bool { _, ok := infos[id]; return !ok }))
	c.noteShrinkingPeers()
	out := c.saveAgreedDevice(c.finishCatchingUp(c.countNewMembership()))
	if nodes := c.deviceChange.unconfirmed; len(nodes) > 0 {
		out = append(out, &Unconfirmed{slices.Clone(nodes)})
	}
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

// countNewMembership decides whether a membership is quorate, using its members' Info.
func (c *Core) countNewMembership() []Action {
	c.adoptLatestView(c.latestQuorateInfo())
	c.adoptLatestRules()
	c.accepted = c.isAccepted(c.ignoresRestartedNodes())
	out := c.recalculate(nil)
	c.restrictVoters()
	// With wait_for_all, an inquorate node normally has to wait until all nodes are present again. Make an
	// exception if this node lacks only the quorum device's vote, and other members of its ring already have that
	// vote. This node then becomes quorate as soon as the device votes for it too.
	c.wfa = c.waitsForAll() && !c.quorate && (c.wfa || !c.accepted || c.orderedTotal() < c.quorum)
	if !c.quorate {
		c.target = 0
	}
	return out
}

// storeInfo stores the Info of one member.
func (c *Core) storeInfo(id messaging.NodeID, in Info) {
	in.Votes, in.Expected = min(in.Votes, MaxVotes), min(in.Expected, maxSum)
	in.Device.Votes = min(in.Device.Votes, MaxVotes)
	n := c.nodes[id]
	if n == nil {
		n = &node{}
		c.nodes[id] = n
	}
	n.info, n.member, n.progress = in, in.Flags&FlagLeaving == 0, in.reloadProgress()
	if c.cfg.LastManStanding && in.Votes > 1 {
		c.cfg.LastManStanding = false // last_man_standing assumes one vote per node
	}
}

// Update applies an [Info] that a member has announced without a membership change. It updates that member's
// votes, its device flags and the description of its quorum device. All members must call Update at the same point
// in the message order.
func (c *Core) Update(from messaging.NodeID, in Info) []Action {
	n := c.nodes[from]
	if n == nil || !slices.Contains(c.members, from) {
		return nil
	}
	n.info.Flags, n.info.Votes = in.Flags, min(in.Votes, MaxVotes)
	n.info.Device = DeviceTerms{ID: in.Device.ID, Votes: min(in.Device.Votes, MaxVotes)}
	n.info.IsDeviceAgreed, n.progress = in.IsDeviceAgreed, in.reloadProgress()
	c.compareDevices([]messaging.NodeID{from})
	out := c.saveAgreedDevice(nil)
	if in.Memory != nil && c.usesRules() && !c.rule.exists() {
		// This node has no quorum rule, so adopt the sender's rule, if there is one.
		//
		// This happens if the sender reloaded its configuration later than the other members. The sender's rule then
		// contains the votes from before the reload, and must be replaced. Only the member with the lowest ID can
		// propose a replacement (see proposeIfNeeded), and that member must first know of the outdated rule.
		c.rule = in.Memory.Rule
	}
	out = c.finishCatchingUp(out)
	if c.settling && c.shouldRestoreExpected() {
		c.settling = false
		return c.setExpected(out, c.cfg.ExpectedVotes, c.reloadedBy)
	}
	return c.recalculate(out)
}

// shouldRestoreExpected reports whether the expected votes should be reset to the configured value after a reload. The
// expected votes can exceed the configured value if an administrator has given a node extra votes at run time. The
// reload removes those extra votes, so the expected votes can return to the configured value.
func (c *Core) shouldRestoreExpected() bool {
	return c.registeredVotes() <= c.cfg.ExpectedVotes && c.nodes[c.cfg.Self].info.Expected > c.atLeastTracked(c.cfg.ExpectedVotes)
}

// CancelWaitForAll stops wait_for_all from withholding quorum. If the quorum device was changed, this node also
// stops waiting for absent nodes to confirm that they use the new device.
func (c *Core) CancelWaitForAll() []Action {
	c.wfa = false
	c.confirmAbsentNodes()
	c.confirmEndOfShrinking()
	c.accepted = c.accepted || c.isAccepted(false)
	return c.saveAgreedDevice(c.recalculate(nil))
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

// DeviceAnswered records whether the quorum device gives this node its vote during a ring change.
// It does not recalculate quorum. The other members learn the device's answer from this node's next
// Info.
func (c *Core) DeviceAnswered(cast bool) {
	if c.device&FlagDeviceRegistered == 0 {
		return
	}
	c.device = (c.device | FlagDeviceAlive) &^ FlagDeviceCast
	if cast {
		c.device |= FlagDeviceCast
	}
}

// DeviceLost withdraws the quorum device's vote because the device did not renew it in time.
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
		// Do not recalculate quorum yet. The device has voted for the new ring, but the member list still
		// describes the old ring. Suppose that an isolated node rejoins the cluster, and that the device votes for
		// the merged ring. Counting that vote at this point could make the node's old one-node ring appear
		// quorate.
		return []Action{&Tell{}}
	}
	return c.recalculate([]Action{&Tell{}})
}

// DeviceAlive reports whether the quorum device is reporting its vote regularly.
func (c *Core) DeviceAlive() bool { return c.device&FlagDeviceAlive != 0 }

// DeviceDecides reports whether the given members need the quorum device's vote for quorum: they
// are quorate with it and inquorate without it. The calculation uses the last known votes of each
// member.
func (c *Core) DeviceDecides(members []messaging.NodeID) bool {
	if c.device&FlagDeviceRegistered == 0 || c.cfg.Off || c.mayLoseToFormerDevice(members) {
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

// votesOf returns the total votes of the given nodes. For a node that has never been a member, the method looks up
// the votes in the nodelist. For a node that is not in the nodelist either, the method assumes the same number of
// votes as the local node has, with a minimum of one.
func (c *Core) votesOf(members []messaging.NodeID) (votes uint32) {
	for _, id := range members {
		if n := c.nodes[id]; n != nil {
			votes += n.info.Votes
		} else if listed, ok := c.cfg.NodeVotes[id]; ok {
			votes += listed
		} else {
			votes += max(c.cfg.Votes, 1)
		}
	}
	return votes
}
