// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/lrmd/hold"
)

// address does not require fencing, so nothing is promised for it.
var address = hold.Hold{Resource: "address"}

// limits describes three primitives, a unique promotable clone and an anonymous one. A run passes if no group of holds is
// ever on more machines than its limit.
var limits = []struct {
	holds []hold.Hold
	limit int
}{
	{[]hold.Hold{web}, 1},
	{[]hold.Hold{vm}, 1},
	{[]hold.Hold{{Resource: "db:0"}}, 1},
	{[]hold.Hold{{Resource: "db:1"}}, 1},
	{[]hold.Hold{{Resource: "db:0", Role: hold.Promoted}, {Resource: "db:1", Role: hold.Promoted}}, 1},
	{[]hold.Hold{{Resource: "disk"}}, roll.Unlimited},
	{[]hold.Hold{{Resource: "disk", Role: hold.Promoted}}, 2},
	{[]hold.Hold{box}, 1},
}

// A saboteur orders random activations, migrations and fencings, delays every queue, and injects faults.
type saboteur struct {
	*world
	*rand.Rand
	stalled []queue
	focus   []int // the indexes of the limits that this run uses
	faults  []int // the kinds of fault that this run uses
}

func pick[T any](s *saboteur, list []T) T { return list[s.IntN(len(list))] }

// recentRound returns one of the latest rounds.
func (s *saboteur) recentRound() *round { return pick(s, s.rounds[max(0, len(s.rounds)-3):]) }

// randomHold returns a hold that is allowed on a machine, and its limit.
func (s *saboteur) randomHold(machine roll.Machine) (hold.Hold, int) {
	group := limits[pick(s, s.focus)]
	h := pick(s, group.holds)
	if h == web && machine.RemoteName() != "" || h == box && (machine == guest || !slices.Contains(s.remotes, guest)) {
		return vm, 1
	}
	return h, group.limit
}

// randomMachine prefers the remote nodes.
func (s *saboteur) randomMachine() roll.Machine { return pick(s, append(s.machines(), s.remotes...)) }

// shuffle moves one queue out of turn, or changes the set of queues that are stalled.
func (s *saboteur) shuffle(n *node) {
	e := s.executors[s.randomMachine()]
	switch k := s.IntN(16); {
	case k < 2:
		s.deliver(n)
	case k < 4 && len(n.notices) > 0:
		s.notify(n, s.IntN(len(n.notices)))
	case k < 6 && len(e.requests) > 0:
		s.execute(e, s.IntN(len(e.requests)))
	case k < 8 && n.round != nil:
		s.order(n, pick(s, []*round{n.round, s.recentRound()}))
	case k == 8:
		s.enter(n, s.recentRound())
	case k < 12 && len(s.stalled) < 3:
		q := queue{queueKind(s.IntN(int(queueKinds))), n.name}
		if q.kind <= permitQueue {
			q.machine = e.name
		}
		s.stalled = with(s.stalled, q)
	case k >= 12 && len(s.stalled) > 0:
		s.stalled = without(s.stalled, pick(s, s.stalled))
	}
}

// manage does what a DC or an agent may do.
func (s *saboteur) manage(n *node) {
	e := s.executors[s.randomMachine()]
	h, limit := s.randomHold(e.name)
	switch k := s.IntN(32); {
	case k < 9:
		s.sendClaim(n, roll.Claim{Machine: e.name, Hold: h, Limit: limit}, nil)
	case k == 9:
		s.sendClaim(n, roll.Claim{Machine: pick(s, s.names), Hold: address, Limit: 1, IgnoresAbsent: true}, nil)
	case k < 17: // Leftovers are cleaned up soon, and what runs is stopped less often.
		for _, name := range s.machines() {
			if o := s.executors[name]; slices.Contains(o.holds, h) && (!slices.Contains(o.running, h) || o == e && (h != box || k == 10)) {
				s.stop(o, h)
			}
		}
	case k < 21 && len(e.migrations) > 0:
		s.endMigration(e, s.IntN(4) > 0)
	case k >= 21 && k < 24:
		for _, source := range s.machines() {
			target := pick(s, n.connections())
			if target != source && len(n.pins) == 0 && (slices.Contains(s.executors[source].running, vm) || s.IntN(50) == 0) {
				s.beginMigration(n, source, target)
			}
		}
	case k == 24 && s.IntN(8) == 0 && s.isUp(e.name):
		s.suspect(e, h)
	case (k == 25 || k == 26) && slices.Contains(s.remotes, guest):
		s.declareGuest(n)
		s.sendClaim(n, roll.Claim{Machine: pick(s, without(s.machines(), guest)), Hold: box, Limit: 1}, nil)
	case k == 27 || k == 28:
		s.introduce(n)
	case k > 28 && e.name.RemoteName() != "" && !slices.ContainsFunc(s.nodes, func(o *node) bool {
		return o.isConnected(e.name) && o.Holder(e.name) == o.name
	}):
		s.connect(n, e.name)
	}
}

// fence works on a node's fencings. It mostly fences the machines that are unaccounted for.
func (s *saboteur) fence(n *node) {
	target := s.randomMachine()
	isMissing := n.HasAllReports() && !n.IsAccountedFor(target) && (target.RemoteName() == "" || n.IsOpen() && s.IntN(4) == 0)
	switch k := s.IntN(8); {
	case len(n.jobs) > 0 && k < 4:
		s.advanceJob(n, pick(s, n.jobs))
	case len(n.jobs) > 0 && k == 4:
		s.endJob(n, pick(s, n.jobs))
	case target == n.name || target == guest || slices.ContainsFunc(n.jobs, func(j *job) bool { return j.target == target }):
	case isMissing, s.IntN(100) == 0:
		s.beginJob(n, target)
	}
}

func (s *saboteur) formRound(members set) {
	hasVote := s.model.quorum == always || 2*members.count() > s.model.nodes
	s.form(members, hasVote || s.model.quorum == newest && s.IntN(2) == 0)
}

const faultKinds = 22

func (s *saboteur) injectFault(n *node) {
	remote := pick(s, append([]roll.Machine{n.name}, s.remotes...))
	switch pick(s, s.faults) {
	case 0:
		s.reset(n.name)
	case 1:
		s.restart(n)
	case 2: // The controller's directory in /run is lost.
		n.saved = roll.Memory{}
		s.model.loseMemory(&s.state, n.index)
		s.restart(n)
	case 3:
		s.leave(n)
	case 4:
		n.crashesAtSave = true
	case 5, 6:
		s.loseLease(n)
	case 7: // A new machine takes the node's place.
		s.reset(n.name)
		for _, o := range s.nodes {
			if o != n && o.round != nil && !o.round.members.has(n.index) {
				o.newcomers |= only(n.index)
			}
		}
	case 8: // Another controller joins for a moment, so that the round's name recurs.
		if n.round != nil {
			s.formRound(n.round.members | only(s.IntN(len(s.nodes))))
			s.formRound(n.round.members)
		}
	case 9: // The quorum may have been interrupted.
		if !n.hasNoLease {
			n.Restart()
			s.flush(n)
		}
	case 10: // The messaging daemon restarts.
		n.Disconnect()
		n.round, n.outbox = nil, nil
		s.follow(s.model.disconnect(&s.state, n.index), "a disconnection")
	case 11, 12, 13, 14:
		s.connect(n, remote)
	case 15:
		if remote != n.name {
			s.detach(n, remote)
		}
	case 16:
		s.reset(remote)
	case 17:
		if remote != n.name && remote != guest {
			s.beginJob(n, remote)
		}
	default:
		s.formRound(only(n.index) | set(s.Uint32()|s.Uint32())&s.model.all())
	}
}

// repair restarts a controller that has left, renews its lease, and forms a round for a node that has none with the vote.
func (s *saboteur) repair(n *node) {
	if n.isLeaving && s.IntN(2) == 0 {
		s.restart(n)
	}
	s.renewLease(n)
	latest := s.latestOf(only(n.index))
	if r := s.state.roundOf(n.index); r == nil || !r.hasVote && latest == n.round || !latest.lists(n) {
		s.formRound(pick(s, []set{s.model.all(), s.model.all()&^only(s.IntN(len(s.nodes))) | only(n.index)}))
	}
}

// checkSafety compares the limits, the saved memories and the open tables with the ground truth.
func (s *saboteur) checkSafety() {
	for _, group := range limits {
		count := 0
		for _, e := range s.executors {
			if slices.ContainsFunc(e.running, func(h hold.Hold) bool { return slices.Contains(group.holds, h) }) {
				count++
			}
		}
		if count > group.limit {
			s.require(false, "%v is on %d machines", group.holds, count)
		}
	}
	for machine, holds := range s.possibleHolds() {
		i := slices.Index(s.names, machine)
		for _, n := range s.nodes {
			listed, isAway := n.saved.Away[machine]
			if isAway && i >= 0 && s.nodes[i].saved.Trusted {
				s.require(false, "(b) %s lists %s, which is trusted", n.name, machine)
			}
			isOpen := n.round != nil && !n.IsSpoiled() && n.round.next == nil && n.round.witness.IsOpen()
			for _, h := range holds {
				switch {
				case h == address:
				case isAway && !slices.Contains(listed, h):
					s.require(false, "(b) %s does not remember %v on %s", n.name, h, machine)
				case isOpen && n.round.witness.IsAccountedFor(machine) && !n.round.witness.Has(machine, h):
					s.require(false, "(c) round %d lacks %v on %s", n.round.id, h, machine)
				}
			}
		}
	}
	what := s.model.brokenInvariant(&s.state)
	s.require(what == "", "%s", what)
}

// endFaults repairs everything. It begins another round only if the latest one does not have all nodes and the vote.
func (s *saboteur) endFaults() {
	for _, n := range s.nodes {
		if n.crashesAtSave = false; n.isLeaving {
			s.restart(n)
		}
		for len(n.jobs) > 0 {
			s.endJob(n, n.jobs[0])
		}
	}
	s.drain()
	latest := s.rounds[len(s.rounds)-1]
	if at := s.inModel(latest); at < 0 || s.state.rounds[at].inside != s.model.all() || !s.state.rounds[at].hasVote {
		for s.form(s.model.all(), true) == nil { // The model is full of rounds whose members do not move on.
			s.restart(pick(s, s.nodes))
		}
		s.drain()
	}
	for _, n := range s.nodes {
		s.renewLease(n)
		s.drain()
	}
	for _, remote := range s.remotes {
		// Keep the present holder, and end the other connections.
		at := max(0, slices.Index(s.names, s.nodes[0].Holder(remote)))
		for _, n := range s.nodes {
			if n.index != at {
				s.detach(n, remote)
			}
		}
		if n := s.nodes[at]; !n.isConnected(remote) || n.Holder(remote) == "" {
			s.connect(n, remote)
		}
	}
	s.drain()
}

// checkProgress requires that the round opens, that the table comes to list exactly the executors' holds, that all holds
// can be ended, and that a claim is then granted.
func (s *saboteur) checkProgress() {
	s.endFaults()
	dc := pick(s, s.nodes)
	s.require(dc.IsOpen(), "the round does not open")
	for _, name := range s.machines() {
		for e := s.executors[name]; len(e.migrations) > 0; {
			s.endMigration(e, true)
		}
	}
	s.drain()
	for _, name := range s.machines() {
		want := slices.SortedFunc(slices.Values(s.executors[name].holds), hold.Compare)
		s.require(!s.isUp(name) || cmp.Equal(dc.Holds(name), want), "the table has %v on %s, want %v", dc.Holds(name), name, want)
	}
	for range 3 { // The guest is down after the first pass, which lets a target unpin for the next.
		for _, name := range s.machines() {
			for _, h := range slices.Clone(s.executors[name].holds) {
				if h.Role == hold.Active || h.Role == hold.Promoted {
					s.stop(s.executors[name], h)
				}
			}
		}
		if s.drain(); slices.Contains(s.remotes, guest) {
			s.declareGuest(dc)
		}
		s.drain()
	}
	for _, name := range s.machines() {
		s.require(dc.IsAccountedFor(name) && len(dc.Holds(name)) == 0, "%s is unaccounted for, or keeps %v", name, dc.Holds(name))
	}
	s.start(dc, pick(s, without(s.machines(), guest)), vm, nil)
	s.checkSafety()
}

// run uses only some resources and some kinds of fault, which makes their rare combinations more likely.
func (s *saboteur) run() {
	s.isSynchronous = s.IntN(2) == 0
	s.focus = s.Perm(len(limits))[:s.IntN(3)]
	s.focus = append(s.focus, s.IntN(2), s.IntN(2))
	s.faults = s.Perm(faultKinds)[:2+s.IntN(faultKinds/2)]
	calm := 20 << s.IntN(3) // the mean number of steps between faults
	s.form(s.model.all(), true)
	for range 2000 {
		noted := len(s.steps)
		switch n, k := pick(s, s.nodes), s.IntN(10); {
		case s.IntN(calm) == 0:
			s.injectFault(n)
		case s.IntN(12) == 0:
			s.repair(n)
		case k < 2:
			s.shuffle(n)
		case k < 4:
			s.fence(n)
		case k < 7:
			s.manage(n)
		default:
			for i := s.IntN(12); s.flow(s.stalled...) && i > 0; i-- {
				s.checkSafety()
			}
		}
		if len(s.steps) > noted {
			s.checkSafety()
		}
	}
}

func TestCodeFollowsModel(t *testing.T) {
	t.Parallel()
	for _, m := range []model{
		{nodes: 2, quorum: always},
		{nodes: 3, quorum: majority},
		{nodes: 3, quorum: newest},
		{nodes: 4, quorum: newest},
		{nodes: 5, quorum: majority},
	} {
		t.Run(fmt.Sprintf("%d nodes, %s", m.nodes, m.quorum), func(t *testing.T) {
			t.Parallel()
			seeds, counts := tier.Pick(48, 600)/m.nodes, map[string]int{}
			for seed := range seeds {
				w := newWorld(t, m.nodes, m.quorum, []roll.Machine{far, guest}[:seed%3]...)
				s := saboteur{world: w, Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
				s.counts = counts
				func() {
					defer func() {
						if t.Failed() {
							t.Log("the seed is", seed)
						}
					}()
					s.run()
					s.checkProgress()
				}()
			}
			for _, what := range []string{
				"activations on remote far", "activations on remote guest", "migrations", "declarations", "introductions", "stale reports",
				"restarts of a round", "departures in a later round", "crashes before a save", "fencings without a reset",
			} {
				if counts[what] == 0 && tier.IsFull() {
					t.Errorf("%d seeds have no %s, so the test proves too little", seeds, what)
				}
			}
			if counts["activations"] < 2*seeds {
				t.Errorf("%d seeds have only %d activations, so the test proves too little", seeds, counts["activations"])
			}
			t.Logf("%d seeds: %v", seeds, counts)
		})
	}
}
