// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/quorum"
)

// options holds the quorum configuration of a run, together with the guarantees that are
// documented for that configuration.
type options struct {
	name    string
	cfg     quorum.Config // the same for all nodes; its Self field is not set
	weights []uint32      // votes of each node; nil means one each
	lease   time.Duration
	// algorithm is the arbitration server's algorithm, if there is a device.
	algorithm qnet.Algorithm
	tie       qnet.TieBreaker
	// The field "admin" names the kind of request that an administrator makes during the run. It is "" if the run
	// has no such requests.
	admin string
	// The flag "static" is set if vote counts are fixed and nothing else affects quorum. In such a run, any two quorate
	// memberships must have a node in common.
	static bool
	// The flag mayBreak is set if, according to the documentation, this run's options can lead to two quorate
	// partitions. That is possible with two_node, with master_wins, and with last_man_standing if wait_for_all is
	// off. It is also possible after an administrator has lowered the expected votes.
	mayBreak bool
}

// maxDriftWithLease is the maximum clock drift, in parts per million, in runs that use a quorum lease. With this
// drift, the rates of any two clocks differ by at most 1/64, which is the lease's safety margin.
const maxDriftWithLease = 7000

// optionKinds lists the quorum configurations that seeds choose from.
var optionKinds = []string{
	"plain", "votes", "two_node", "auto_tie_breaker", "last_man_standing", "last_man_standing auto_tie_breaker", "allow_downscale",
	"expected_votes_tracking", "device ffsplit", "device lms", "administrator raise", "administrator lower", "administrator votes", "administrator cancel",
}

// onlyOptions forces all seeds to use one kind of quorum configuration. It is set by
// QUORATE_SIM_QUORUM, and the suffix "+lease" adds a quorum lease.
var onlyOptions = os.Getenv("QUORATE_SIM_QUORUM")

// drawOptions picks the quorum options for a seed.
func drawOptions(seed uint64, n int, token time.Duration) *options {
	w := sim.New(seed ^ 0x0b_a1_10_75)
	r := w.Rand()
	o := &options{name: "plain", static: true, cfg: quorum.Config{Votes: 1, ExpectedVotes: uint32(n), WaitForAll: seed%2 == 0}}
	kind := optionKinds[r.IntN(len(optionKinds))]
	if n == 2 && r.IntN(3) == 0 {
		kind = "two_node"
	}
	only, lease := strings.CutSuffix(onlyOptions, "+lease")
	kind = cmp.Or(only, kind)
	o.draw(kind, r.IntN, n, w.Between(token/2, 5*token))
	if r.IntN(4) == 0 || lease {
		o.lease = w.Between(token, 2*token)
		o.name += "+lease"
	}
	o.cfg, _ = o.cfg.Normalize()
	if o.cfg.WaitForAll {
		o.name += "+wait_for_all"
	}
	return o
}

func (o *options) draw(kind string, intn func(int) int, n int, window time.Duration) {
	switch kind {
	case "votes":
		o.unequal(intn, n)
	case "two_node":
		o.twoNode(intn, n)
	case "auto_tie_breaker":
		o.tieBreaker(intn, n)
	case "last_man_standing":
		o.lastMan(intn, window)
	case "last_man_standing auto_tie_breaker":
		o.lastManTie(intn, n, window)
	case "allow_downscale":
		o.name, o.cfg.AllowDownscale = kind, true
		o.lowerExpectedVotes(n)
	case "expected_votes_tracking":
		o.name, o.cfg.Tracking = kind, true
		o.lowerExpectedVotes(n)
	case "device ffsplit":
		o.device(intn, n, qnet.FFSplit)
	case "device lms":
		o.device(intn, n, qnet.LMS)
	case "administrator raise", "administrator lower", "administrator votes", "administrator cancel":
		o.administrator(strings.TrimPrefix(kind, "administrator "))
	}
}

func (o *options) unequal(intn func(int) int, n int) {
	o.name, o.cfg.ExpectedVotes = "votes", 0
	for range n {
		v := uint32(intn(4))
		o.weights = append(o.weights, v)
		o.cfg.ExpectedVotes += v
	}
	if o.cfg.ExpectedVotes == 0 {
		o.weights[0], o.cfg.ExpectedVotes = 1, 1
	}
}

func (o *options) twoNode(intn func(int) int, n int) {
	if n != 2 {
		return
	}
	*o = options{name: "two_node", mayBreak: true, cfg: quorum.Config{Votes: 1, ExpectedVotes: 2, TwoNode: true, WaitForAll: intn(3) > 0}}
}

func (o *options) tieBreaker(intn func(int) int, n int) {
	o.name, o.static, o.cfg.AutoTieBreaker = "auto_tie_breaker", false, true
	switch intn(3) {
	case 1:
		o.name, o.cfg.TieHighest = "auto_tie_breaker highest", true
	case 2:
		for range 1 + intn(3) {
			if id := messaging.NodeID(1 + intn(n)); !slices.Contains(o.cfg.TieBreakers, id) {
				o.cfg.TieBreakers = append(o.cfg.TieBreakers, id)
			}
		}
		o.name = fmt.Sprint("auto_tie_breaker list ", o.cfg.TieBreakers)
	}
}

func (o *options) lastMan(intn func(int) int, window time.Duration) {
	o.name, o.static = "last_man_standing", false
	o.cfg.LastManStanding, o.cfg.Window, o.cfg.WaitForAll = true, window, intn(4) > 0
	o.mayBreak = !o.cfg.WaitForAll
}

func (o *options) lastManTie(intn func(int) int, n int, window time.Duration) {
	o.tieBreaker(intn, n)
	o.name = "last_man_standing " + o.name
	o.cfg.LastManStanding, o.cfg.Window, o.cfg.WaitForAll = true, window, true
}

// lowerExpectedVotes reduces the expected votes by one if the number of nodes is odd. The reduction is safe
// because a majority still needs the same number of votes. For example, a majority needs 3 votes whether 4 or 5
// votes are expected. The cluster raises the expected votes again once all nodes have joined.
func (o *options) lowerExpectedVotes(n int) {
	if n%2 == 1 && n > 1 {
		o.cfg.ExpectedVotes--
	}
}

func (o *options) device(intn func(int) int, n int, a qnet.Algorithm) {
	votes := uint32(1)
	o.name, o.static, o.algorithm = "device ffsplit", false, a
	if a == qnet.LMS {
		o.name, votes = "device lms", uint32(max(n-1, 1))
	}
	o.cfg.Device = quorum.Device{Name: "Qdevice", Votes: votes}
	o.cfg.ExpectedVotes += votes
	o.tie = []qnet.TieBreaker{{Mode: qnet.Lowest}, {Mode: qnet.Highest}, {Mode: qnet.ByID, Node: uint32(1 + intn(n))}}[intn(3)]
	if intn(6) == 0 {
		o.name, o.cfg.Device.MasterWins, o.mayBreak = o.name+" master_wins", true, true
	}
}

func (o *options) administrator(asks string) {
	o.admin, o.name = asks, "administrator: "+asks
	if asks != "cancel" {
		o.static = false
		o.mayBreak = asks != "raise"
	}
}

// configFor returns the quorum configuration of one node.
func (o *options) configFor(id messaging.NodeID) quorum.Config {
	cfg := o.cfg
	cfg.Self = id
	if o.weights != nil {
		cfg.Votes, cfg.NodeVotes = o.weights[id-1], map[messaging.NodeID]uint32{}
		for i, votes := range o.weights {
			cfg.NodeVotes[messaging.NodeID(i+1)] = votes
		}
	}
	return cfg
}

// tieBreakerOf returns the node that breaks ties, given the members of the last quorate ring.
func (o *options) tieBreakerOf(members []messaging.NodeID) messaging.NodeID {
	for _, id := range o.cfg.TieBreakers {
		if slices.Contains(members, id) {
			return id
		}
	}
	switch {
	case len(o.cfg.TieBreakers) > 0:
		return 0
	case o.cfg.TieHighest:
		return slices.Max(members)
	}
	return slices.Min(members)
}
