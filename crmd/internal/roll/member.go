// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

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
	Seal []SealRequest
	Send []Message
	// Accuser is a member that counts this node as down although this node was trusted. That breaks invariant (b), for
	// example after a false confirmation. This node has forgotten everything, and grants nothing in that round.
	Accuser Machine
}

// A SealRequest asks an executor for a new seal. The answer goes to [Member.OnUpdate].
type SealRequest struct {
	Machine Machine
	Tag     string
}

// A Member is one controller's part in the roll call. Call [Member.Take] after each of its other methods.
type Member struct {
	self     Machine
	process  string
	seals    int
	rounds   hold.Position // counts the rounds that this member has entered
	accounts map[Machine]*account
	jobs     []*Job

	isTrusted bool
	memory    bounds
	isInDoubt bool // from Distrust until Restart
	isLeaving bool

	roundState

	isUnsaved bool
	out       Output
}

// A roundState is the part of a [Member] that ends with the round.
type roundState struct {
	table              *table // nil while the controller is in no round
	hasQuorum, isReady bool
	// isSpoiled is set if this member's earlier messages may be outdated. It then waits for the next round.
	isSpoiled    bool
	isRestarting bool
	declared     map[Machine]bool // this member's declarations that are under way
	// unstored is the position of a claim that this member has yet to acknowledge, or 0.
	unstored  hold.Position
	isStoring bool // Stored is under way
}

// New returns a member that is in no round. The process name is unique to this controller. The memory is the last one that
// was saved since the machine booted.
func New(self Machine, process string, saved Memory) *Member {
	m := &Member{self: self, process: process, isTrusted: saved.Trusted, memory: bounds{}}
	m.accounts = map[Machine]*account{self: newAccount()}
	for machine, list := range saved.Away {
		m.learn(machine, list)
	}
	m.isUnsaved = false
	return m
}

// Take returns the pending output.
func (m *Member) Take() Output {
	out := m.out
	if m.isUnsaved {
		out.Save = &Memory{Trusted: m.isTrusted, Away: m.memory.export()}
	}
	m.out, m.isUnsaved = Output{}, false
	return out
}

// Enter begins a round. The members include this node. The caller sets isUnbroken if no round can have had quorum without
// this node since the previous round began, or if the cluster has only two nodes.
func (m *Member) Enter(round Round, members []Machine, isUnbroken bool) {
	m.endRound(isUnbroken && m.table != nil)
	if m.isLeaving || !m.IsSealed() {
		return
	}
	m.table, m.declared, m.isSpoiled = newTable(round, members), map[Machine]bool{}, m.isInDoubt
	m.rounds++
	own := m.accounts[m.self]
	own.isReported = true
	m.send(Message{Kind: Report, Machine: m.self, Holds: own.bound("").list(), Position: m.rounds, Away: m.memory.export()})
	m.proceed()
}

// Disconnect ends the round without beginning another, as when the messaging daemon is lost.
func (m *Member) Disconnect() { m.endRound(false) }

func (m *Member) endRound(isUnbroken bool) {
	m.roundState = roundState{}
	// An untrusted node may have missed a round in which the target came back.
	m.outdateJobs(func(*Job) bool { return !m.isTrusted && !isUnbroken })
	for _, j := range m.jobs {
		j.isAnnounced = false
	}
	for machine, a := range m.accounts {
		a.isReported = false
		if machine.isRemote() {
			a.tag = ""
		}
	}
}

// Distrust erases the memory, because this node may have been fenced without a reset. The member then only reports, in
// this round and in later ones, until the caller ends the doubt with [Member.Restart].
func (m *Member) Distrust() {
	m.isUnsaved = m.isUnsaved || m.isTrusted
	m.isTrusted, m.memory, m.isInDoubt, m.isSpoiled = false, bounds{}, true, true
	m.outdateJobs(func(*Job) bool { return true })
}

// IsSpoiled reports whether this member waits for the next round.
func (m *Member) IsSpoiled() bool { return m.isSpoiled }

// Restart asks all members to begin a new round. It ends the doubt of [Member.Distrust], so a node that needs a lease must
// have one.
func (m *Member) Restart() {
	m.isInDoubt = m.isLeaving
	m.abandonRound()
}

func (m *Member) abandonRound() {
	if m.table != nil && !m.isRestarting {
		m.isSpoiled, m.isRestarting = true, true
		m.send(Message{Kind: Restart})
	}
}

// Deliver handles a message from the group, and reports whether it was valid.
func (m *Member) Deliver(from Machine, msg Message) bool {
	if m.table == nil || m.isLeaving {
		return false
	}
	wasOpen := m.table.isOpen()
	isValid := m.table.apply(from, msg)
	switch isOwn := from == m.self && msg.Round == m.table.round; {
	case isValid && msg.Kind == Restart:
		name, count, _ := strings.Cut(string(msg.Round), "+")
		n, _ := strconv.Atoi(count) // The first round has no count.
		m.Enter(Round(fmt.Sprintf("%s+%d", name, n+1)), slices.Collect(maps.Keys(m.table.members)), false)
		return true
	case isOwn && isValid && msg.Kind == Report && msg.Machine == m.self && msg.Position != m.rounds:
		// The report was meant for an earlier round of the same name, and so may be the messages that follow it.
		m.abandonRound()
	case isOwn && msg.Kind == Down:
		m.onOwnDown(msg.Machine, isValid)
	case isOwn && msg.Kind == Stored:
		m.isStoring = false
	}
	if isValid {
		m.checkAccusation(from, msg)
		m.remember(from, msg, wasOpen)
		m.followRemotes(from, msg, wasOpen)
	}
	m.proceed()
	return isValid
}

// checkAccusation asserts invariant (b). This node cannot have become trusted since the sender reported, because a round
// delivers nothing that was sent after the next round began.
func (m *Member) checkAccusation(from Machine, msg Message) {
	if _, isAccused := msg.Away[m.self]; isAccused && m.isTrusted {
		m.out.Accuser = from
		m.Distrust()
		m.Restart()
	}
}

// remember updates the memory after a valid message.
func (m *Member) remember(from Machine, msg Message, wasOpen bool) {
	// A fact about a member ends when that member speaks, and not when the round begins. A controller that has sent Leave
	// can be listed in further rounds until it has exited, and would be fenced if those rounds erased its departure.
	if _, isKnown := m.memory[from]; isKnown && (msg.Kind == Report || msg.Kind == Leave) {
		delete(m.memory, from)
		m.isUnsaved = true
	}
	switch isOpen := m.table.isOpen() && !m.isSpoiled; {
	case msg.Kind == Leave:
		m.learn(from, msg.Holds)
	case isOpen && !wasOpen:
		// What others say about a third machine counts only in an open round. Before that, this node may be reading the
		// report of a member that it has fenced since. From here on, the memory shares the table's sets, so it follows
		// every claim for a remote node.
		m.isTrusted, m.isUnsaved = true, true
		maps.Copy(m.memory, m.table.away)
	case isOpen && m.table.away[msg.Machine] != nil:
		m.memory[msg.Machine] = m.table.away[msg.Machine]
		m.isUnsaved = m.isUnsaved || msg.Kind != Release && msg.Kind != Attach // A bound that is too large is safe.
	case msg.Kind == Down && from == m.self && !msg.Machine.isRemote():
		m.learn(msg.Machine, nil)
	}
}

func (m *Member) learn(machine Machine, list []hold.Hold) {
	if m.isTrusted {
		m.memory.narrow(machine, list)
		m.isUnsaved = true
	}
}

// followRemotes keeps the remote nodes attached to which this member is connected.
func (m *Member) followRemotes(from Machine, msg Message, wasOpen bool) {
	switch a := m.accounts[msg.Machine]; {
	case m.table.isOpen() && !wasOpen:
		for _, machine := range slices.Sorted(maps.Keys(m.accounts)) {
			if machine.isRemote() {
				m.Reseal(machine)
			}
		}
	case a == nil || !msg.Machine.isRemote():
	case msg.Kind == Down:
		m.Reseal(msg.Machine)
	case msg.Kind == Attach:
		if a.isReported, a.tag = false, ""; from == m.self {
			m.requestSeal(msg.Machine)
		}
	}
}

// Introduce records that a cluster node is new. It cannot have been in an open round without a trusted node noticing, so it
// holds nothing. The node must have been added while this controller ran, and must not have been in any of its rounds since.
func (m *Member) Introduce(node Machine) {
	if m.isTrusted && m.memory[node] == nil && m.table != nil && m.table.holdsOf(node) == nil {
		j := m.BeginJob(node)
		m.Succeed(j)
		m.EndJob(j)
	}
}

// Forget drops what this node remembers about a machine, because its ID now has another meaning.
func (m *Member) Forget(machine Machine) {
	if _, isKnown := m.memory[machine]; isKnown && !machine.isRemote() {
		delete(m.memory, machine)
		m.isUnsaved = true
	}
}

// ConfirmQuorum says that the round has had quorum at some time since [Member.IsComplete] became true for the given
// cluster nodes. It is ignored before that.
//
// If the members are a majority, or the cluster has two nodes, the quorum view is enough. If quorum depends on a device or
// on nodes without a controller, the view may be outdated. The caller must then first prove that the ring still exists,
// and must call [Member.Restart] whenever that quorum may have been interrupted before the round is open.
func (m *Member) ConfirmQuorum(nodes []Machine) {
	if m.IsComplete(nodes) {
		m.hasQuorum = true
		m.proceed()
	}
}

// proceed sends the messages that no longer have to wait.
func (m *Member) proceed() {
	if m.table == nil || m.isLeaving || m.isSpoiled {
		return
	}
	m.announceFencings()
	// A success from before Ready must be ignored after it, because the target can gain claims in between.
	isFencingMember := slices.ContainsFunc(m.jobs, func(j *Job) bool { return m.table.members[j.target] != nil })
	if m.hasQuorum && !m.isReady && !isFencingMember {
		m.isReady = true
		m.send(Message{Kind: Ready})
	}
	if m.unstored > 0 && !m.isStoring {
		m.send(Message{Kind: Stored, Position: m.unstored})
		m.unstored, m.isStoring, m.isUnsaved = 0, true, true
	}
}

// Leave ends this member's part for good. The controller should then leave the group through the same connection, so that
// its departure arrives first.
func (m *Member) Leave() {
	m.Distrust()
	if m.table != nil && !m.isLeaving {
		m.send(Message{Kind: Leave, Holds: m.Own(m.self, "")})
	}
	m.isLeaving = true
}

func (m *Member) send(msg Message) {
	if !m.isLeaving {
		msg.Round = m.table.round
		m.out.Send = append(m.out.Send, msg)
	}
}
