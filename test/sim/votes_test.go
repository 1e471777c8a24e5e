// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// voteState holds a node's quorum state. It uses the real state machine and lease from
// messaging/quorum, and calls them as the daemon does.
type voteState struct {
	n       *node
	g       *groups
	core    *tape.Votes
	lease   *tape.Lease
	device  device
	waiting []operation
	pumped  bool
	window  int // generation of the last_man_standing timer

	tokens  uint64
	lost    bool               // some members disappeared without a clean leave
	after   time.Duration      // earliest time to act on the new ring
	stayed  []messaging.NodeID // the members of the last view, minus any that have since left the ring
	settled uint64             // the new ring may renew the quorum lease once the token count reaches this
	holding bool               // the sync message is being held back

	// The checker uses the following fields.
	ring        messaging.RingID // ring of the last view
	members     []messaging.NodeID
	ops         int              // number of vote changes delivered since the last view
	ever        messaging.RingID // the last quorate ring since the node started
	tracked     uint32           // highest expected votes that the node saw before it restarted
	moving      bool             // the transitional configuration has been delivered
	wasQuorate  bool             // whether the node was quorate at the last check
	quorateRing messaging.RingID
	windowRing  messaging.RingID // the ring on which the last_man_standing timer last expired
}

// An operation is a change to the votes, which is multicast in total order.
type operation struct {
	Op    string
	Node  messaging.NodeID
	Value uint32
	Ring  uint64
	Info  *quorum.Info
	Rule  *quorum.Rule
}

func newVoteState(n *node, g *groups) *voteState {
	o := n.c.options
	cfg := o.configFor(n.id)
	cfg.Tracked = n.tracked
	core, err := quorum.New(cfg)
	if err != nil {
		panic(err)
	}
	b := &voteState{n: n, g: g, core: n.tape.Votes(core), lease: n.tape.Lease(quorum.NewLease(o.lease, n.host.Now())), tracked: n.highest}
	if cfg.Device.Name != "" {
		b.device.start(b)
	}
	return b
}

func (b *voteState) act(as []quorum.Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *quorum.StartWindow:
			b.window++
			window := b.window
			b.n.host.After(a.After, func() {
				if b.window == window {
					b.queueOperation(operation{Op: "window", Ring: b.n.ring.Seq})
				}
			})
		case *quorum.StopWindow:
			b.window++
		case *quorum.Tell:
			info := b.core.Info()
			b.queueOperation(operation{Op: "info", Info: &info})
		case *quorum.Propose:
			b.queueOperation(operation{Op: "propose", Rule: &a.Rule})
		case *quorum.Confirm:
			b.queueOperation(operation{Op: "confirm", Rule: &quorum.Rule{ID: a.ID}})
		case *quorum.Track:
			b.n.tracked = a.Votes
		}
	}
	b.n.c.quorumCheck.checkQuorateViews(b)
	b.device.notifyLater()
}

// voteFlow is the flow of vote changes. As in the engine, they have a flow of their own.
const voteFlow = math.MaxUint64

// queueOperation queues a vote change, which is multicast once the send queue has room.
func (b *voteState) queueOperation(op operation) {
	b.waiting = append(b.waiting, op)
	b.pump()
}

func (b *voteState) pump() {
	if b.pumped {
		return
	}
	b.pumped = true
	b.n.host.After(time.Millisecond, func() {
		b.pumped = false
		if len(b.waiting) > 0 && !b.g.core.Syncing() {
			body, err := json.Marshal(b.waiting[0])
			if err != nil {
				panic(err)
			}
			body = b.g.core.ServiceMessage(body)
			if b.n.core.Room(1000) || b.n.core.Quick(voteFlow, bodyHead+len(body)) {
				b.waiting = b.waiting[1:]
				b.n.step(b.n.newMessage(&totem.Submit{Body: body, Flow: voteFlow}))
			}
		}
		if len(b.waiting) > 0 {
			b.pump()
		}
	})
}

// renewLease renews the quorum lease if this node has received a token since the last call.
func (b *voteState) renewLease() {
	if !b.lease.On() {
		return
	}
	if n := b.n.core.Stats().TokensReceived; n != b.tokens {
		b.tokens = n
		b.lease.Token(b.n.host.Now())
		if b.ring != b.n.ring && b.tokens >= b.settled && b.core.KeepsQuorum(b.stayed) {
			b.lease.Extend(b.n.host.Now())
		}
	}
}

func (b *voteState) onTransitionalConfig(a *totem.ConfChange) {
	before := b.core.Result()
	b.moving = true
	b.act(b.core.Left(a.LeftClean))
	b.n.c.quorumCheck.checkDownscale(b, a.LeftClean, before)
	b.lost = b.lost || slices.ContainsFunc(a.Left, func(id messaging.NodeID) bool { return !slices.Contains(a.LeftClean, id) })
}

// onRegularConfig is called when Totem installs a new ring. It determines when this node may send
// its sync message.
func (b *voteState) onRegularConfig(a *totem.ConfChange) []cpg.Action {
	b.after = b.lease.Install(b.n.host.Now(), b.lost, len(a.Members) == 1)
	b.lost, b.settled = false, b.tokens+quorum.SettledTokens
	b.stayed = slices.DeleteFunc(b.stayed, func(id messaging.NodeID) bool {
		return !slices.Contains(a.Members, id) || slices.Contains(a.Joined, id)
	})
	if b.core.Hopeless(a.Members) || len(a.Members) == len(b.n.c.nodes) {
		b.after = 0
	}
	b.holding = true
	b.device.onRegularConfig(b, a)
	return b.releaseSync()
}

// releaseSync returns the node's sync message if the message may be sent now. Otherwise it
// schedules a retry.
func (b *voteState) releaseSync() []cpg.Action {
	if !b.holding || b.device.needs {
		return nil
	}
	if wait := b.after - b.n.host.Now(); wait > 0 {
		ring := b.n.ring
		b.n.host.After(wait, func() {
			if b.n.ring == ring {
				b.runGroupActions(b.releaseSync())
			}
		})
		return nil
	}
	b.holding = false
	info := b.core.Info()
	if !b.lease.Valid(b.n.host.Now()) {
		info.Flags &^= quorum.FlagQuorate
	}
	extra, err := json.Marshal(syncPayload{info, b.ever})
	if err != nil {
		panic(err)
	}
	return []cpg.Action{b.g.core.Word(extra)}
}

// runGroupActions executes actions of the process group layer and passes the resulting events to
// Totem. It must not be called while a Totem event is being handled.
func (b *voteState) runGroupActions(as []cpg.Action) {
	for _, ev := range b.g.act(as) {
		b.n.step(ev)
	}
}

// onSynced counts the votes of a ring once its synchronization has ended.
func (b *voteState) onSynced(a *cpg.Synced) {
	infos, words := map[messaging.NodeID]quorum.Info{}, map[messaging.NodeID]syncPayload{}
	for id, x := range a.Extras {
		var in syncPayload
		if err := json.Unmarshal(x, &in); err != nil {
			panic(err)
		}
		words[id], infos[id] = in, in.Info
	}
	b.device.denied = false
	b.lease.View()
	b.stayed = slices.Clone(a.Members)
	b.ring, b.members, b.ops, b.moving = a.Ring, a.Members, 0, false
	as := b.core.Synced(a.Ring.Seq, a.Members, infos)
	if b.n.c.trace != nil {
		b.n.tracef("  votes on %v of %v: %+v from %+v", a.Ring, a.Members, b.core.Result(), infos)
	}
	b.n.c.quorumCheck.checkFirstCount(b, words)
	b.act(as)
}

// onOperation applies a vote change that the ring has delivered.
func (b *voteState) onOperation(s *cpg.Service) {
	var op operation
	if err := json.Unmarshal(s.Body, &op); err != nil {
		panic(err)
	}
	k := b.n.c.quorumCheck
	before := b.core.Result().Quorate
	var as []quorum.Action
	switch op.Op {
	case "expected":
		if err := b.core.CheckExpected(op.Value); err == nil {
			as = b.core.SetExpected(op.Value)
			k.checkQuorumKept(b, before, "%d expected votes were asked for", op.Value)
		}
	case "votes":
		if err := b.core.CheckVotes(op.Node, op.Value); err == nil {
			as = b.core.SetVotes(op.Node, op.Value)
			k.checkQuorumKept(b, before, "%d votes for node %d were asked for", op.Value, op.Node)
		}
	case "cancel":
		as = b.core.CancelWaitForAll()
	case "info":
		as = b.core.Update(s.From, *op.Info)
	case "window":
		if op.Ring == b.n.ring.Seq {
			as = b.core.WindowExpired()
			b.windowRing = b.ring
		}
	case "propose":
		as = b.core.Proposed(s.From, *op.Rule)
	case "confirm":
		as = b.core.Confirmed(s.From, op.Rule.ID)
		k.checkQuorumKept(b, before, "node %d confirmed a rule", s.From)
	}
	b.ops++
	if b.n.c.trace != nil {
		b.n.tracef("  votes after %+v of %d: %+v", op, s.From, b.core.Result())
	}
	k.checkCountsAgree(b)
	b.act(as)
}

// isQuorate reports whether the node currently has quorum and may act on it.
func (b *voteState) isQuorate() bool {
	return b.core.Result().Quorate && !b.device.denied && b.lease.Valid(b.n.host.Now())
}

// requestVoteChange simulates an administrator's request to change the votes.
func (b *voteState) requestVoteChange() {
	r := b.n.c.w.Rand()
	n := len(b.n.c.nodes)
	truth := b.n.c.quorumCheck
	switch b.n.c.options.admin {
	case "raise":
		if b.core.Result().Quorate {
			truth.votesChanged = true
			b.queueOperation(operation{Op: "expected", Value: uint32(n + r.IntN(n))})
		}
	case "lower":
		truth.votesChanged = true
		b.queueOperation(operation{Op: "expected", Value: uint32(1 + r.IntN(2*n))})
	case "votes":
		truth.votesChanged = true
		b.queueOperation(operation{Op: "votes", Node: messaging.NodeID(1 + r.IntN(n)), Value: uint32(r.IntN(4))})
	case "cancel":
		truth.votesChanged = true
		b.queueOperation(operation{Op: "cancel"})
	}
}
