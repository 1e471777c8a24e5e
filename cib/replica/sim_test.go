// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// node is one simulated cibd with its disk.
type node struct {
	id     messaging.NodeID
	core   *Core // nil while down
	member messaging.MemberID
	disk   *etree.Element // the stored document, or nil
	mark   Mark
	// inRing is set while the node's messaging daemon runs, even if the replica is down.
	inRing bool
	// absent is set for a node that has not been added to the node list yet.
	absent    bool
	quorate   bool // according to the latest quorum view that the replica has handled
	discarded []*etree.Element
	inbox     []Event // events not handled yet, in delivery order
	lateViews []Event // quorum views that the node has not received yet
	saves     []*Persist
	timers    []string
	next      uint64
	asked     map[uint64]string // the ID of the resource that each of this node's writes creates
	paused    bool
	diskFails bool
	log       []string
}

// simCluster is a simulated group of replicas that can be partitioned. Messages are ordered
// within each partition, and each node handles its inbox at its own pace. When the
// membership changes, members that stay together first receive every message that any of
// them has received (virtual synchrony).
type simCluster struct {
	anyDisks bool // new resources are created with [cib.Request.AnyDisks]

	t     testing.TB
	rng   *rand.Rand
	nodes []*node
	part  map[messaging.NodeID]int // the partition of each node
	ring  uint64
	conns uint64
	acked map[string]bool // IDs of resources whose creation was acknowledged
	safe  map[string]bool // the subset of acked that was requested and acknowledged with quorum
	quiet bool
	sent  map[messaging.NodeID][][]byte // messages that were sent but not yet ordered
	// The counted map has an entry for each request that increments the test counter, keyed by request ID. The
	// value is true if the request was acknowledged.
	counted map[string]bool
	// hadGap is set once the simulation has dropped a message or marked one as transitional.
	hadGap bool
	// The releases field lists ranges of protocol versions. If it is not empty, each node picks one
	// range at random when it starts.
	releases []protocol.Range
	// tieBreaker, if set, reports whether a partition without a majority has quorum.
	tieBreaker func(part int) bool
	// If deviceVotes is not 0, tieBreaker simulates a quorum device that has this number of votes.
	deviceVotes uint32
	// mutate, if set, injects a bug into a message before it is ordered.
	mutate func(*message)
	// If noNodeList is set, a quorum view names only the nodes that are in the ring.
	noNodeList bool
	// If lossy is set, membership changes lose messages, and quorum views may be late.
	lossy bool
	// If checksDisks is set, every write that is acknowledged with quorum must be on at least half of the
	// disks.
	checksDisks bool
	unstored    []string // the writes that failed the checksDisks check
	// If the forced map is not nil, a write on an isolated replica is forced and recorded here. A merge may discard it, but must save it.
	forced map[string]bool
}

func newSimCluster(t testing.TB, seed uint64, n int) *simCluster {
	w := &simCluster{
		t: t, rng: rand.New(rand.NewPCG(seed, 7)), part: map[messaging.NodeID]int{},
		counted: map[string]bool{}, acked: map[string]bool{}, safe: map[string]bool{}, sent: map[messaging.NodeID][][]byte{},
	}
	for i := range n {
		nd := &node{id: messaging.NodeID(i + 1), asked: map[uint64]string{}}
		w.nodes = append(w.nodes, nd)
		w.part[nd.id] = 0
	}
	return w
}

func (w *simCluster) peers(part int) []*node {
	var p []*node
	for _, n := range w.nodes {
		if n.core != nil && w.part[n.id] == part {
			p = append(p, n)
		}
	}
	return p
}

func (w *simCluster) members(part int) []messaging.MemberID {
	var ms []messaging.MemberID
	for _, n := range w.peers(part) {
		ms = append(ms, n.member)
	}
	slices.SortFunc(ms, func(a, b messaging.MemberID) int { return cmp.Compare(a.Node, b.Node) })
	return ms
}

// announceMembership delivers the new membership to every member of a partition.
func (w *simCluster) announceMembership(part int, before map[messaging.NodeID][]messaging.MemberID) {
	now := w.members(part)
	for _, n := range w.peers(part) {
		ch := &messaging.ConfigChange{Ring: messaging.RingID{Rep: 1, Seq: w.ring}, Members: now}
		for _, m := range now {
			if !slices.Contains(before[n.id], m) {
				ch.Joined = append(ch.Joined, messaging.MemberChange{Member: m, Reason: messaging.ReasonNodeUp})
			}
		}
		for _, m := range before[n.id] {
			if !slices.Contains(now, m) {
				reason := messaging.ReasonNodeDown
				if w.nodes[m.Node-1].inRing && w.part[m.Node] == part {
					reason = messaging.ReasonProcDown
				}
				ch.Left = append(ch.Left, messaging.MemberChange{Member: m, Reason: reason})
			}
		}
		events := []Event{&View{Change: ch}, &Quorum{View: w.quorumView(part)}}
		if len(ch.Joined)+len(ch.Left) == 0 {
			events = events[1:] // only the ring has changed
		}
		// The membership event and the quorum event come from different streams, so they
		// may arrive in either order.
		w.rng.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		for _, ev := range events {
			w.post(n, ev)
		}
	}
}

// quorumView returns the quorum view of a partition.
func (w *simCluster) quorumView(part int) messaging.QuorumView {
	view := messaging.QuorumView{Ring: messaging.RingID{Rep: 1, Seq: w.ring}}
	for _, n := range w.nodes {
		member := n.inRing && w.part[n.id] == part
		if member {
			view.TotalVotes++
		}
		if !n.absent {
			view.ExpectedVotes++
		}
		if member && w.noNodeList || !n.absent && !w.noNodeList {
			view.Nodes = append(view.Nodes, messaging.Node{ID: n.id, Votes: 1, Member: member})
		}
	}
	view.Quorate = 2*view.TotalVotes > view.ExpectedVotes || w.tieBreaker != nil && w.tieBreaker(part)
	if w.deviceVotes > 0 {
		w.countDeviceVotes(&view, part)
	}
	return view
}

// boot starts a node's messaging daemon.
func (w *simCluster) boot(n *node) {
	if n.inRing {
		return
	}
	before := w.memberships()
	n.inRing, n.absent = true, false
	w.ring++
	w.announceMembership(w.part[n.id], before)
}

// memberships returns the current group membership as each node sees it.
func (w *simCluster) memberships() map[messaging.NodeID][]messaging.MemberID {
	before := map[messaging.NodeID][]messaging.MemberID{}
	for _, n := range w.nodes {
		if n.core != nil {
			before[n.id] = w.members(w.part[n.id])
		}
	}
	return before
}

func (w *simCluster) start(n *node) {
	w.boot(n)
	before := w.memberships()
	w.conns++
	cfg := Config{Mark: n.mark, Seed: fmt.Sprint(w.conns)}
	if n.disk != nil {
		cfg.Root = document.Clone(n.disk)
	}
	n.core, n.quorate = Start(cfg), false
	if w.releases != nil {
		n.core.supported = w.releases[w.rng.IntN(len(w.releases))]
	}
	n.member = messaging.MemberID{Node: n.id, Client: w.conns}
	n.inbox, n.lateViews, n.saves, n.timers = nil, nil, nil, nil
	w.sent[n.id] = nil
	before[n.id] = nil
	n.inbox = append(n.inbox, &Joined{Self: n.member})
	w.announceMembership(w.part[n.id], before)
}

// mayCrash reports whether the node n can crash while a majority stays up. A node that has
// restarted but has not synchronized yet counts as down, because it lacks the recent
// writes.
func (w *simCluster) mayCrash(n *node) bool {
	down := 1
	for _, o := range w.nodes {
		if o != n && (o.core == nil || o.core.Mode() != ModeReady || len(o.core.members) == 1 || o.joinPending()) {
			down++
		}
	}
	return n.core != nil && 2*down < len(w.nodes)
}

// joinPending reports whether the node's inbox holds a membership change that adds members.
func (n *node) joinPending() bool {
	return slices.ContainsFunc(n.inbox, func(ev Event) bool {
		v, ok := ev.(*View)
		return ok && len(v.Change.Joined) > 0
	})
}

// crash powers a node off. Messages that no other node has received are lost, even if the node delivered
// them to itself.
func (w *simCluster) crash(n *node) {
	before := w.memberships()
	n.core, n.inRing = nil, false
	w.sent[n.id] = nil
	w.ring++
	w.loseMessages(before)
	w.announceMembership(w.part[n.id], before)
}

// split assigns the nodes to partitions at random. split(1) heals all partitions.
func (w *simCluster) split(parts int) {
	before := w.memberships()
	w.ring++
	for _, n := range w.nodes {
		w.part[n.id] = 0
		if parts > 1 {
			w.part[n.id] = w.rng.IntN(parts)
		}
	}
	w.loseMessages(before)
	for _, n := range w.nodes {
		if n.core != nil && w.rng.IntN(2) == 0 {
			w.deliverAfterGap(n, before[n.id])
		}
	}
	for p := range parts {
		w.announceMembership(p, before)
	}
}

func (w *simCluster) mutated(body []byte) []byte {
	if w.mutate == nil {
		return body
	}
	m, _ := decodeMessage(body)
	w.mutate(&m)
	return encode(&m)
}

// deliverNext takes the next message that n has sent and delivers it to n's partition.
// Occasionally n crashes after delivering the message only to itself.
func (w *simCluster) deliverNext(n *node) {
	if len(w.sent[n.id]) == 0 || n.core == nil {
		return
	}
	body := w.mutated(w.sent[n.id][0])
	w.sent[n.id] = w.sent[n.id][1:]
	if w.rng.IntN(200) == 0 && !w.quiet && w.mayCrash(n) {
		// The sender receives its own message and crashes before the others get it.
		n.paused = false
		w.run(n, -1)
		w.handle(n, &Deliver{From: n.member, Body: body})
		w.crash(n)
		return
	}
	for _, p := range w.peers(w.part[n.id]) {
		p.inbox = append(p.inbox, &Deliver{From: n.member, Body: body})
	}
}

func (w *simCluster) run(n *node, max int) {
	for i := 0; (max < 0 || i < max) && n.core != nil && len(n.inbox) > 0 && !n.paused; i++ {
		ev := n.inbox[0]
		n.inbox = n.inbox[1:]
		w.handle(n, ev)
	}
}

func (w *simCluster) handle(n *node, ev Event) {
	if q, ok := ev.(*Quorum); ok {
		n.quorate = q.View.Quorate
	}
	for _, a := range slices.Clone(n.core.Step(ev)) {
		switch a := a.(type) {
		case *Multicast:
			w.sent[n.id] = append(w.sent[n.id], a.Body)
		case *Persist:
			n.saves = append(n.saves, a)
		case *Discard:
			n.discarded = append(n.discarded, a.Root)
		case *StartTimer:
			n.timers = append(n.timers, a.Name)
		case *Answer:
			w.answered(n, a)
		case *Notice:
			n.log = append(n.log, a.Name)
			if len(a.Attrs) > 0 && a.Attrs[0] == "ticket" {
				n.log = append(n.log, fmt.Sprint(a.Attrs))
			}
			if a.Level == 2 {
				w.t.Fatalf("node %d: %s %v", n.id, a.Name, a.Attrs)
			}
		}
	}
}

func (w *simCluster) answered(n *node, a *Answer) {
	id := n.asked[a.ID]
	if _, counts := w.counted[id]; counts {
		w.counted[id] = w.counted[id] || a.Err == nil
		return
	}
	if a.Err == nil && id != "" {
		w.acked[id] = true
		if w.hasQuorum(n) && !w.forced[id] {
			w.safe[id] = true
			w.checkDisks(id)
		}
	}
}

// hasQuorum reports whether a node has handled all membership changes and is in a
// partition that has quorum. Only nodes whose replica is running count toward that quorum.
func (w *simCluster) hasQuorum(n *node) bool {
	behind := slices.ContainsFunc(n.inbox, func(ev Event) bool {
		_, isMessage := ev.(*Deliver)
		return !isMessage
	})
	part := w.part[n.id]
	replicas := 2*len(w.members(part)) > int(w.quorumView(part).ExpectedVotes) || w.tieBreaker != nil && w.tieBreaker(part)
	return replicas && !behind && len(n.lateViews) == 0 && n.quorate
}

// save completes a node's pending disk writes.
func (w *simCluster) save(n *node) {
	if n.core == nil || len(n.saves) == 0 {
		return
	}
	last := n.saves[len(n.saves)-1]
	if n.diskFails {
		n.saves = []*Persist{last}
		w.handle(n, &Stored{Index: last.Index, Err: errors.New("no space left")})
		return
	}
	n.saves = nil
	disk := document.Clone(last.Root)
	if st := document.Child(disk, "status"); st != nil {
		st.Child = nil
	}
	n.disk, n.mark = disk, last.Mark
	w.handle(n, &Stored{Index: last.Index})
}

func (w *simCluster) submitRandomRequest(n *node) {
	if n.core == nil {
		return
	}
	n.next++
	id := fmt.Sprintf("r%d-%d-%d", n.id, n.next, w.conns)
	meta := operation.Meta{Node: fmt.Sprint("node", n.id), Client: "test", Written: "now"}
	switch w.rng.IntN(7) {
	case 6: // change the permissions of user u
		w.handle(n, &Write{ID: n.next, Meta: meta, Req: enableACLs([]string{"read", "write"}[w.rng.IntN(2)])})
	case 5:
		req := cib.Request{Op: cib.OpCreate, Section: "resources", Data: fmt.Appendf(nil, `<primitive id="u%s" class="lsb" type="x"/>`, id), User: "u"}
		w.handle(n, &Write{ID: n.next, Req: req, Meta: meta})
	case 4: // send a new increment, or retry one that any node sent earlier
		if w.rng.IntN(3) > 0 && len(w.counted) > 0 {
			id = slices.Sorted(maps.Keys(w.counted))[w.rng.IntN(len(w.counted))]
		}
		if _, known := w.counted[id]; !known {
			w.counted[id] = false
		}
		n.asked[n.next] = id
		w.handle(n, &Write{ID: n.next, Meta: meta, Req: cib.Request{
			Op: cib.OpModify, Section: "crm_config", CanCreate: true, Score: true, ID: id,
			Data: []byte(`<cluster_property_set id="o"><nvpair id="count" name="count" value="value++"/></cluster_property_set>`),
		}})
	case 0:
		req := cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: fmt.Appendf(nil, `<node_state id="%d" seen=%q/>`, n.id, id)}
		w.handle(n, &Write{ID: n.next, Req: req, Meta: meta})
	case 1:
		for range 1 + w.rng.IntN(4) {
			w.handle(n, &SetAttr{ID: n.next, Up: attrs.Update{NodeID: fmt.Sprint(n.id), AttrUpdate: w.randomAttrUpdate(meta.Node)}})
			n.next++
		}
	default:
		n.asked[n.next] = id
		req := cib.Request{Op: cib.OpCreate, Section: "resources", Data: fmt.Appendf(nil, `<primitive id=%q class="lsb" type="x"/>`, id)}
		w.handle(n, &Write{ID: n.next, Req: req, Meta: meta})
	}
}

// randomAttrUpdate returns a random attribute update.
func (w *simCluster) randomAttrUpdate(node string) cib.AttrUpdate {
	up := cib.AttrUpdate{Node: node, Name: fmt.Sprint("a", w.rng.IntN(5)), Value: []string{"value++", "x", "y"}[w.rng.IntN(3)]}
	switch w.rng.IntN(10) {
	case 0:
		up.Private = true
	case 1:
		up.Delete = true
	case 2:
		up.Name, up.Pattern = "^a[12]", true
	case 3:
		up.DampenOnly, up.Dampen = true, time.Duration(w.rng.IntN(3))*time.Second
	case 4:
		up.SetDampen, up.Dampen = true, time.Duration(w.rng.IntN(3))*time.Second
	case 5:
		up.Utilization = true
	case 6:
		up.Flush = true
	case 7:
		up.Everywhere = true
	case 8:
		up.Set = "own"
	case 9:
		up.Dampen = time.Second
	}
	return up
}

// step performs one random action.
func (w *simCluster) step(partitions bool) {
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	switch r := w.rng.IntN(1000); {
	case r < 30:
		w.receiveLateView(n)
	case r < 500:
		w.run(n, 1+w.rng.IntN(4))
	case r < 800:
		w.deliverNext(n)
	case r < 880:
		w.submitRandomRequest(n)
	case r < 960:
		w.save(n)
	case r < 970:
		n.paused = n.paused && w.rng.IntN(4) != 0 || w.rng.IntN(40) == 0
		if n.core != nil && !n.paused && n.core.Waiting() {
			w.handle(n, &Tick{})
		}
	case r < 980:
		if n.core != nil && len(n.timers) > 0 {
			name := n.timers[0]
			n.timers = n.timers[1:]
			w.handle(n, &TimerFired{Name: name})
		}
	case r < 990:
		if n.core == nil {
			w.start(n)
		}
	case r < 996:
		if w.mayCrash(n) {
			w.crash(n)
		}
	default:
		if partitions {
			w.split(1 + w.rng.IntN(2))
		}
	}
}

// healAndDrain repairs all faults and runs the nodes until they are idle.
func (w *simCluster) healAndDrain() {
	defer func(lossy bool) { w.lossy = lossy }(w.lossy)
	w.quiet, w.lossy = true, false
	for _, n := range w.nodes {
		n.inbox, n.lateViews = append(n.inbox, n.lateViews...), nil
	}
	w.split(1)
	for _, n := range w.nodes {
		n.paused, n.diskFails = false, false
		if n.core == nil {
			w.start(n)
		}
	}
	for round := 0; ; round++ {
		moved := false
		for _, n := range w.nodes {
			moved = moved || len(n.inbox) > 0 || len(w.sent[n.id]) > 0 || len(n.saves) > 0
			w.run(n, -1)
			w.deliverNext(n)
			w.save(n)
		}
		if !moved {
			return
		}
		if round > 100_000 {
			w.t.Fatal("the group never becomes idle")
		}
	}
}
