// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/lrmd/hold"
)

// Memory is what a node keeps when its controller restarts, and loses when its machine is reset. The zero value is
// always safe.
type Memory struct {
	// Trusted is set once the node has been in an open round. From then on, no round can open without the node unless it
	// is fenced or leaves. A trusted node has therefore missed nothing.
	Trusted bool
	Away    Away // empty unless Trusted is set
}

// Output lists what the caller must do, in the order of the fields.
type Output struct {
	// Save replaces the stored [Memory] if it is not nil. If that fails, the caller must erase the stored copy before it
	// sends anything.
	Save *Memory
	// Seal asks for a new seal of the executor. The answer goes to [Member.OnSealed].
	Seal bool
	Send []Message
}

// A Member is one controller's part in the roll call. Call [Member.Take] after each of its other methods.
type Member struct {
	self   Machine
	nodes  []Machine
	memory Memory
	jobs   []*Job

	table *table // nil while the controller is in no round
	// seal is the seal that this member's last report was based on. It is empty while a new seal is awaited, and no
	// permit is issued then. The answer therefore covers all claims that have been delivered when it arrives.
	seal               hold.Seal
	hasQuorum, isReady bool // in this round

	isLeaving, hasLeft bool

	isUnsaved bool
	out       Output
}

// New returns a member that is in no round. The nodes are all cluster nodes. The memory is the last one that was saved
// since the machine booted.
func New(self Machine, nodes []Machine, saved Memory) *Member {
	m := &Member{self: self, nodes: nodes, memory: Memory{Trusted: saved.Trusted, Away: Away{}}}
	if saved.Trusted {
		maps.Copy(m.memory.Away, saved.Away)
	}
	return m
}

// Take returns the pending output.
func (m *Member) Take() Output {
	out := m.out
	if m.isUnsaved {
		out.Save = &Memory{Trusted: m.memory.Trusted, Away: maps.Clone(m.memory.Away)}
	}
	m.out, m.isUnsaved = Output{}, false
	return out
}

// Enter begins a round. The members include this node.
func (m *Member) Enter(round Round, members []Machine) {
	m.Disconnect()
	if !m.hasLeft {
		m.table = newTable(round, members)
		m.Reseal()
		m.proceed()
	}
}

// Disconnect ends the round without beginning another, as when the messaging daemon is lost.
func (m *Member) Disconnect() {
	m.table, m.seal, m.hasQuorum, m.isReady = nil, "", false, false
	for _, j := range m.jobs {
		// An untrusted node may have missed a round in which the target came back.
		j.isStale = j.isStale || !m.memory.Trusted
		j.isAnnounced = false
	}
}

// Reseal makes this member report its holds again. Call it whenever the table may differ from the executor: after the
// connection to the executor has failed, and after a granted activation was not submitted or was refused.
func (m *Member) Reseal() { m.seal, m.out.Seal = "", true }

// OnSealed handles a seal of the executor, with all holds at that moment.
func (m *Member) OnSealed(seal hold.Seal, holds []hold.Hold) {
	switch {
	case m.table == nil:
	case m.isLeaving:
		m.send(Message{Kind: Leave, Holds: holds})
	default:
		m.seal = seal
		m.send(Message{Kind: Report, Holds: holds, Position: m.table.position, Away: maps.Clone(m.memory.Away)})
	}
}

// OnFound handles holds that the executor has added without an activation.
func (m *Member) OnFound(holds []hold.Hold) {
	if m.seal != "" {
		m.send(Message{Kind: Found, Holds: holds})
	}
}

// OnReleased handles holds that have ended. The position is that of the executor's gate at that moment. The
// controller's own position would be wrong, because the executor may not have received the latest activation yet.
func (m *Member) OnReleased(holds []hold.Hold, position hold.Position) {
	if m.seal != "" {
		m.send(Message{Kind: Release, Holds: holds, Position: position})
	}
}

// Deliver handles a message from the group.
func (m *Member) Deliver(from Machine, msg Message) {
	if m.table == nil || !m.table.apply(from, msg) {
		return
	}
	if msg.Kind == Leave && from == m.self {
		m.hasLeft = true
	}
	if !m.isLeaving {
		m.remember(from, msg)
		m.proceed()
	}
}

// remember updates the memory after a message.
func (m *Member) remember(from Machine, msg Message) {
	// A fact about a member ends when that member speaks, and not when the round begins. A controller that has sent Leave
	// can be listed in further rounds until it has exited, and would be fenced if those rounds erased its departure.
	if _, isKnown := m.memory.Away[from]; isKnown && (msg.Kind == Report || msg.Kind == Leave) {
		delete(m.memory.Away, from)
		m.isUnsaved = true
	}
	isOpen := m.table.isOpen()
	if isOpen && !m.memory.Trusted {
		m.memory.Trusted, m.isUnsaved = true, true
	}
	switch {
	case msg.Kind == Leave:
		m.learn(from, msg.Holds)
	case msg.Kind == Down && from == m.self && m.table.members[msg.Target] == nil:
		m.learn(msg.Target, nil)
	case isOpen && (msg.Kind == Ready || msg.Kind == Down):
		// What others say about a third machine counts only in an open round. Before that, this node may be reading the
		// report of a member that it has fenced since.
		for machine, holds := range m.table.away {
			m.learn(machine, holds)
		}
	}
}

func (m *Member) learn(machine Machine, holds []hold.Hold) {
	if m.memory.Trusted && m.memory.Away.narrow(machine, holds) {
		m.isUnsaved = true
	}
}

// Awaited returns the machines that keep the round from being complete: the members that have not reported, and the
// absent nodes that nobody has accounted for.
func (m *Member) Awaited() []Machine {
	if m.table == nil {
		return []Machine{m.self}
	}
	awaited := m.table.silent()
	for _, node := range m.nodes {
		if _, isAway := m.table.away[node]; !isAway && m.table.members[node] == nil {
			awaited = append(awaited, node)
		}
	}
	return awaited
}

// ConfirmQuorum says that the round has had quorum at some time since [Member.Awaited] became empty. It is ignored before
// that.
//
// If the members are a majority, or the cluster has two nodes, the quorum view is enough. If quorum depends on a device or
// on nodes without a controller, the view may be outdated. The caller must then first prove that the ring still exists,
// and must begin a new round whenever the device's vote returns.
func (m *Member) ConfirmQuorum() {
	if len(m.Awaited()) == 0 {
		m.hasQuorum = true
		m.proceed()
	}
}

// proceed sends the messages that no longer have to wait.
func (m *Member) proceed() {
	if m.table == nil || m.isLeaving {
		return
	}
	m.announceFencings()
	// A success from before Ready must not count after it, because the target can gain claims in between.
	isFencingMember := slices.ContainsFunc(m.jobs, func(j *Job) bool { return m.table.members[j.target] != nil })
	if m.hasQuorum && !m.isReady && !isFencingMember {
		m.isReady = true
		m.send(Message{Kind: Ready})
	}
}

// Check returns nil if a claim would be granted now. The DC uses it to hold an order back.
func (m *Member) Check(c Claim) error {
	if m.table == nil {
		return ErrNotOpen
	}
	return m.table.check(c)
}

// Claim handles a claim from the group. Every member must call it for every claim. If the claim is granted and is for this
// machine, Claim returns the permit for the executor.
func (m *Member) Claim(c Claim) (hold.Permit, error) {
	if m.table == nil {
		return hold.Permit{}, ErrNotOpen
	}
	if err := m.table.claim(c); err != nil || c.Machine != m.self {
		return hold.Permit{}, err
	}
	if m.seal == "" {
		return hold.Permit{}, hold.ErrExpired
	}
	return hold.Permit{Seal: m.seal, Position: m.table.position}, nil
}

// Leave begins this member's departure, which is final. The controller should stay in the group until
// [Member.HasLeft] is true, or its node will be fenced.
func (m *Member) Leave() {
	m.isLeaving, m.jobs = true, nil
	m.memory, m.isUnsaved = Memory{}, true
	m.Reseal()
}

// HasLeft reports whether the group has delivered this member's departure.
func (m *Member) HasLeft() bool { return m.hasLeft }

func (m *Member) send(msg Message) {
	msg.Round = m.table.round
	m.out.Send = append(m.out.Send, msg)
}
