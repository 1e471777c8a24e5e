// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/quorate/quorate/internal/msgpack"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
)

// syncPayload is the engine's part of a sync message. It holds the node's votes and the
// settings that nodes compare with each other.
type syncPayload struct {
	Info        quorum.Info
	ConfVersion uint64
	// Name is the node's own name, which is used if the nodelist has no names.
	Name string
	// Stamp identifies the configuration that the node is running.
	Stamp reload.Stamp
	// Unused is the result of [Config.IsUnused].
	Unused bool `codec:",omitempty"`
	// KnowsEvidence is always true. Without it, ad9bb27 would ignore evidence and use shorter timeouts than this node.
	KnowsEvidence bool `codec:",omitempty"`
	// Findings holds the evidence on which this node has removed members since the last synchronization.
	Findings []finding `codec:",omitempty"`
}

// maxName limits the length of the name that a node reports for itself.
const maxName = 255

// An operation is a message that the engine itself sends through the ring.
type operation struct {
	Op    uint8
	Node  messaging.NodeID
	Value uint32
	Ask   uint64 // request ID; the sending node uses it to find the waiting caller
	// Ring is used by opWindow. It is the sequence number of the ring that the operation
	// applies to.
	Ring uint64
	// Info is the payload of opInfo.
	Info *quorum.Info
	// Reload is the payload of opReload.
	Reload *reload.Message
	// Rule is the payload of opPropose and opConfirm. For opConfirm, only Rule.ID is set.
	Rule *quorum.Rule
}

// These are the values of operation.Op.
const (
	opExpected  = 1
	opVotes     = 2
	opCancelWFA = 3
	opReload    = 4
	opKill      = 5
	opInfo      = 6
	opWindow    = 7
	opPropose   = 8
	opConfirm   = 9
)

var handle codec.MsgpackHandle

func encodeMsgpack(v any) ([]byte, error) {
	var b bytes.Buffer
	if err := codec.NewEncoder(&b, &handle).Encode(v); err != nil {
		return nil, fmt.Errorf("engine: encode %T: %w", v, err)
	}
	return b.Bytes(), nil
}

func encodeSyncPayload(x syncPayload) ([]byte, error) { return encodeMsgpack(&x) }

// decodeMsgpack decodes a message of at most cpg.MaxExtra bytes.
func decodeMsgpack(b []byte, v any) error {
	if len(b) > cpg.MaxExtra {
		return fmt.Errorf("engine: decode %T: the message is too long (%d bytes)", v, len(b))
	}
	if err := msgpack.Decode(b, v); err != nil {
		return fmt.Errorf("engine: decode %T: %w", v, err)
	}
	return nil
}

// onSynced processes the sync messages of all members after a membership change.
func (e *Engine) onSynced(s *cpg.Synced) {
	infos, stamps := map[messaging.NodeID]quorum.Info{}, map[messaging.NodeID]reload.Stamp{}
	payloads := map[messaging.NodeID]*syncPayload{}
	e.arbitration.denied = false
	for id, b := range s.Extras {
		var x syncPayload
		if err := decodeMsgpack(b, &x); err != nil {
			e.rejectMember(id, err.Error())
			continue
		}
		e.onSyncAccepted(id)
		infos[id], stamps[id], payloads[id] = x.Info, x.Stamp, &x
		e.arrivals[id] = arrival{ring: e.arrivals[id].ring, isUnused: x.Unused}
		if len(x.Name) <= maxName {
			e.names[id] = x.Name
		}
		e.setCmapUint(fmt.Sprintf("runtime.members.%d.config_version", id), 64, x.ConfVersion)
		if id != e.cfg.Self && x.ConfVersion != e.cfg.ConfVersion {
			e.announce("error", "CMAP", "Received config version (%d) is different than my config version (%d)!",
				x.ConfVersion, e.cfg.ConfVersion)
		}
	}
	e.adoptFindings(payloads)
	e.arbitration.lease.View()
	e.arbitration.stayed = slices.Clone(s.Members)
	e.countedRing, e.countedSet = s.Ring, slices.Clone(s.Members)
	e.handleQuorumActions(e.votes.Synced(s.Ring.Seq, s.Members, infos))
	e.announce("notice", "QUORUM", "Members[%d]:%s", len(s.Members), idList(s.Members))
	if who := e.describeMissingNodes(); who != "" {
		e.cfg.Log.Info("no quorum", "members", plainIDs(s.Members), "waiting_for", who)
	}
	e.handleReloadActions(e.reload.core.Synced(s.Ring, s.Members, stamps))
}

func (e *Engine) handleQuorumActions(as []quorum.Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *quorum.StartWindow:
			if e.window != nil {
				e.window.Stop()
			}
			e.window = e.cfg.Clock.AfterFunc(a.After, func() {
				e.post(func() { e.queueOperation(operation{Op: opWindow, Ring: e.ring.Seq}) })
			})
		case *quorum.StopWindow:
			if e.window != nil {
				e.window.Stop()
			}
		case *quorum.Tell:
			e.multicastDeviceState()
		case *quorum.Propose:
			e.queueOperation(operation{Op: opPropose, Rule: &a.Rule})
		case *quorum.Confirm:
			e.queueOperation(operation{Op: opConfirm, Rule: &quorum.Rule{ID: a.ID}})
		case *quorum.Track:
			e.saveExpectedVotes(a.Votes)
		case *quorum.Agreed:
			e.saveAgreedDevice(a.Terms)
		case *quorum.Unconfirmed:
			e.cfg.Log.Warn("the quorum device or the cluster name has changed, or the device was unregistered before this "+
				"node restarted. Some nodes may still use the old setting. "+
				"This partition might have no quorum until those nodes join. "+
				"Start them with the same corosync.conf, or reload the configuration while they are members. If they are down, "+
				"run 'corosync-cmapctl -s quorum.cancel_wait_for_all u8 1'", "nodes", plainIDs(a.Nodes))
		case *quorum.Waiting:
			e.announce("notice", "VOTEQ", "Waiting for all cluster members. Current votes: %d expected_votes: %d", a.Total, a.Expected)
		}
	}
	e.publishView()
}

// handleOperation executes an operation that the ring has delivered.
func (e *Engine) handleOperation(s *cpg.Service) {
	var op operation
	if err := decodeMsgpack(s.Body, &op); err != nil {
		e.stats.protests++
		e.cfg.Log.Error("cannot decode an internal message from another node", "node", uint32(s.From), "error", err)
		return
	}
	if kind, ok := opKinds[op.Op]; ok {
		e.countDelivered(s.From, kind)
	}
	var err error
	switch op.Op {
	case opExpected:
		if err = e.votes.CheckExpected(op.Value); err == nil {
			e.handleQuorumActions(e.votes.SetExpected(op.Value))
			e.cfg.Log.Info("expected votes changed", "to", op.Value, "node", uint32(s.From))
		}
	case opVotes:
		if err = e.votes.CheckVotes(op.Node, op.Value); err == nil {
			e.handleQuorumActions(e.votes.SetVotes(op.Node, op.Value))
			e.cfg.Log.Info("votes changed", "node", uint32(op.Node), "to", op.Value)
		}
	case opInfo:
		if op.Info != nil {
			e.handleQuorumActions(e.votes.Update(s.From, *op.Info))
		}
	case opWindow:
		if op.Ring == e.ring.Seq {
			e.handleQuorumActions(e.votes.WindowExpired())
		}
	case opPropose:
		if op.Rule != nil {
			e.handleQuorumActions(e.votes.Proposed(s.From, *op.Rule))
		}
	case opConfirm:
		if op.Rule != nil {
			e.handleQuorumActions(e.votes.Confirmed(s.From, op.Rule.ID))
		}
	case opCancelWFA:
		e.handleQuorumActions(e.votes.CancelWaitForAll())
		e.cfg.Log.Info("wait_for_all cancelled", "node", uint32(s.From))
	case opKill:
		e.handleKill(s, &op)
	case opReload:
		if op.Reload != nil {
			e.handleReloadActions(e.reload.core.Deliver(s.From, *op.Reload))
		}
	}
	if s.From == e.cfg.Self {
		if ask := e.pendingOps[op.Ask]; ask != nil {
			ask <- err
			delete(e.pendingOps, op.Ask)
		}
	}
}

// publishView sends the current view to the watchers and to cmap. The view describes the last
// ring whose votes were counted. A ring whose synchronization is in progress, or was
// interrupted, is never published.
func (e *Engine) publishView() {
	r := e.votes.Result()
	r.Quorate = e.checkLease() && r.Quorate && !e.arbitration.denied
	if !r.Quorate {
		r.Flags = slices.DeleteFunc(r.Flags, func(f string) bool { return f == "Quorate" })
	}
	v := messaging.QuorumView{
		Ring: e.countedRing, Quorate: r.Quorate, ExpectedVotes: r.ExpectedVotes, TotalVotes: r.TotalVotes, Quorum: r.Quorum,
		Self: e.cfg.Self, WaitForAll: r.WaitForAll, Flags: r.Flags, DeviceVotes: e.cfg.Quorum.Device.Votes,
	}
	for _, n := range e.cfg.Nodes {
		votes, member := r.Nodes[n.ID]
		if !member {
			votes = n.Votes
		}
		v.Nodes = append(v.Nodes, messaging.Node{
			ID:     n.ID,
			Name:   cmp.Or(n.Name, e.names[n.ID]),
			Addr:   e.addrOf(n.ID),
			Votes:  votes,
			Member: member && slices.Contains(e.countedSet, n.ID),
		})
	}
	for id, votes := range r.Nodes {
		if !slices.ContainsFunc(v.Nodes, func(n messaging.Node) bool { return n.ID == id }) {
			v.Nodes = append(v.Nodes, messaging.Node{
				ID:     id,
				Name:   e.names[id],
				Addr:   e.addrOf(id),
				Votes:  votes,
				Member: slices.Contains(e.countedSet, id),
			})
		}
	}
	for i, n := range v.Nodes {
		if n.Member {
			v.Nodes[i].JoinedRing, v.Nodes[i].Unused = e.arrivals[n.ID].ring, e.arrivals[n.ID].isUnused
		}
	}
	slices.SortFunc(v.Nodes, func(a, b messaging.Node) int { return cmp.Compare(a.ID, b.ID) })
	// Update the cmap keys before the view, because a watcher of the view may read the
	// keys as soon as it is woken.
	e.publishVotes(r)
	e.publishDevice(r)
	e.publishProtections(&v)
	if len(e.countedSet) > 0 {
		e.setCmapUint("runtime.votequorum.lowest_node_id", 32, uint64(slices.Min(e.countedSet)))
		e.setCmapUint("runtime.votequorum.highest_node_id", 32, uint64(slices.Max(e.countedSet)))
	}
	was := e.views.set(v)
	if !equalViews(was, v) {
		e.feedView(v)
	}
	e.trackDecisiveVote(r)
	if was.Quorate != v.Quorate {
		e.announceQuorum(v)
	}
	e.notifyArbiter()
}

// publishVotes updates the cmap keys below runtime.votequorum. It sets the key wait_for_all_status only if wait_for_all
// is enabled, because clients assume that the option is enabled whenever the key exists.
func (e *Engine) publishVotes(r quorum.Result) {
	const prefix = "runtime.votequorum."
	bit := func(on bool) uint64 {
		if on {
			return 1
		}
		return 0
	}
	if slices.Contains(r.Flags, "WaitForAll") {
		e.setCmapUint(prefix+"wait_for_all_status", 8, bit(r.WaitForAll))
	}
	e.setCmapUint(prefix+"two_node", 8, bit(slices.Contains(r.Flags, "2Node")))
	e.setCmapUint(prefix+"atb_type", 32, bit(slices.Contains(r.Flags, "AutoTieBreaker")))
	e.setCmapUint(prefix+"ev_barrier", 32, uint64(r.ExpectedVotes))
	e.setCmapUint(prefix+"lease", 32, uint64(e.arbitration.lease.Length().Milliseconds()))
	e.setCmapUint(prefix+"this_node_id", 32, uint64(e.cfg.Self))
}

func (e *Engine) announceQuorum(v messaging.QuorumView) {
	e.cfg.Log.Info("quorum changed", "to", v.Quorate, "votes", v.TotalVotes, "expected", v.ExpectedVotes, "quorum", v.Quorum)
	if v.Quorate {
		e.announce("notice", "QUORUM", "This node is within the primary component and will provide service.")
	} else {
		e.announce("notice", "QUORUM", "This node is within the non-primary component and will NOT provide any services.")
	}
}

// publishMembers updates the cmap keys below runtime.members.
func (e *Engine) publishMembers(c *totem.ConfChange) {
	for _, id := range c.Members {
		key := fmt.Sprintf("runtime.members.%d.", id)
		old, _ := e.cfg.Cmap.Get(key + "status")
		joins := uint64(0)
		if j, ok := e.cfg.Cmap.Get(key + "join_count"); ok {
			_, _ = fmt.Sscan(j.Value, &joins)
		}
		if old.Value == "joined" && slices.Contains(c.Joined, id) { // the node has left and returned in one change
			old.Value = "left"
			e.setCmap(old)
		}
		if old.Value != "joined" {
			joins++
		}
		e.setCmapStr(key+"ip", e.ringAddrs(id))
		e.setCmapUint(key+"join_count", 32, joins)
		e.setCmapStr(key+"status", "joined")
		// This key comes from corosync 2, but crmsh 4 still reads it.
		e.setCmapStr(fmt.Sprintf("runtime.totem.pg.mrp.srp.members.%d.ip", id), e.ringAddrs(id))
	}
	for _, entry := range e.cfg.Cmap.Prefix("runtime.members.") {
		var id messaging.NodeID
		if n, _ := fmt.Sscanf(entry.Key, "runtime.members.%d.status", &id); n == 1 &&
			!slices.Contains(c.Members, id) && entry.Type == "str" && entry.Value == "joined" {
			e.setCmapStr(entry.Key, "left")
		}
	}
}

// A viewBox holds the latest view and wakes the goroutines that wait for a change.
type viewBox struct {
	mu      sync.Mutex
	view    messaging.QuorumView // guarded by mu
	version uint64               // guarded by mu
	changed chan struct{}        // guarded by mu; closed at the next change
}

func (b *viewBox) init() { b.changed = make(chan struct{}) }

// set stores a quorum view and returns the previous view. It does nothing if the two views are
// equal.
func (b *viewBox) set(v messaging.QuorumView) (was messaging.QuorumView) {
	b.mu.Lock()
	defer b.mu.Unlock()
	was = b.view
	if b.version > 0 && equalViews(was, v) {
		return was
	}
	b.view = v
	b.version++
	close(b.changed)
	b.changed = make(chan struct{})
	return was
}

func equalViews(a, b messaging.QuorumView) bool {
	return a.Ring == b.Ring && a.Quorate == b.Quorate && a.ExpectedVotes == b.ExpectedVotes && a.TotalVotes == b.TotalVotes &&
		a.Quorum == b.Quorum && a.WaitForAll == b.WaitForAll && a.DeviceVotes == b.DeviceVotes &&
		slices.Equal(a.Flags, b.Flags) && slices.Equal(a.Nodes, b.Nodes)
}

func (b *viewBox) get() (v messaging.QuorumView, version uint64, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	v = b.view
	v.Nodes, v.Flags = slices.Clone(v.Nodes), slices.Clone(v.Flags)
	return v, b.version, b.changed
}
