// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A Mark is an optional time on the monotonic clock.
type Mark struct {
	At  time.Duration
	Set bool
}

// MarkAt returns a [Mark] that holds the given time.
func MarkAt(now time.Duration) Mark { return Mark{At: now, Set: true} }

// A Record holds everything that one controller knows about the lifecycle of one node.
type Record struct {
	// ID is the node's ID in the CIB. The ID of a remote node is its name.
	ID string
	// Missing is the time at which the node began to be a ring member without a working controller.
	Missing Mark
	// Isolated is the time at which the node might have become isolated. An isolated node loses quorum and begins to
	// stop its own resources.
	Isolated Mark
	// Attributes tracks whether the node's transient attributes are still valid. Only the DC uses it.
	Attributes Attributes
	// AwaitsUnfencing is set from the time a device revokes the node's storage or network access until the node is
	// unfenced.
	AwaitsUnfencing bool
	// Unfencing is the timestamp of the node's latest unfencing, as read from the CIB. While AwaitsUnfencing is
	// set, this timestamp belongs to an unfencing from before the node lost its access. The node counts as
	// unfenced again only when the CIB shows a different timestamp.
	Unfencing string
	// VitalOutage is set while the node's controller reports that its executor or CIB daemon is unusable.
	VitalOutage bool
	// MigrationEndedAt is when the last live migration to the node ended on its source, or 0 if none is known.
	MigrationEndedAt time.Duration

	state       State
	inRing      bool
	controller  messaging.MemberID // zero while the node has no controller in the group
	identity    identity
	crashes     crashHistory
	report      Report // valid in the states Unconfirmed, CutOff and Fenced
	late        lateReport
	returned    Mark          // see [Record.updateReturn]
	lastEntry   time.Duration // when the node last entered or reentered the ring
	isUnused    bool          // see [Record.SetUnused]
	usedAt      time.Duration // see [Record.MayGetResources]
	usedBoot    string        // the node's boot ID at usedAt
	migrationAt time.Duration // see [Record.MayGetMigration]
	missedAt    time.Duration // see [Record.MayHaveMissedOrders]
	// isUnverified is set if the node may have joined another partition since the
	// last change of state.
	isUnverified bool
	// isOutdated is set if other nodes may have formed a quorum without this controller after the record's state last
	// changed. Such a record is also unverified.
	isOutdated bool
	// goneAt is when the node's last controller left the group, or 0 if the local controller has not seen it leave.
	goneAt time.Duration
	// recordedAsDown is set if the CIB has shown the node as down since the last
	// change of state.
	recordedAsDown bool
	sawUnfencing   bool   // see [Record.NoteUnfencing]
	wasFenced      bool   // see [Record.WasFenced]
	refutedDevice  string // see [Record.RefutedDevice]
	registry       *Registry
}

// Attributes is the DC's knowledge about the transient attributes of a node.
type Attributes struct {
	// Expiry is the time at which the attributes will be deleted unless the node returns. It is set
	// only while the node is away.
	Expiry Mark
	// LeftCleanly is set if the node's absence is expected, because the node has shut down or been fenced; see
	// [Record.ExpectedDown]. The value is determined at the time when Expiry is set.
	LeftCleanly bool
	// Stale is set from the time the DC decides to delete the attributes until the CIB confirms the deletion.
	Stale bool
}

// NoteUnfencing records that this controller has seen a successful unfencing of the node. The CIB does not show every
// such unfencing, because the DC that ordered it may be gone.
func (r *Record) NoteUnfencing() { r.AwaitsUnfencing, r.sawUnfencing = false, true }

// IsUnfenced reports whether the node has been unfenced, and is not known to have lost its access since.
func (r *Record) IsUnfenced() bool {
	return (r.sawUnfencing || r.Unfencing != "") && !r.AwaitsUnfencing
}

// State returns the node's state.
func (r *Record) State() State { return r.state }

// Is reports whether the node is in one of the given states.
func (r *Record) Is(states ...State) bool { return slices.Contains(states, r.state) }

func (r *Record) hasController() bool { return r.controller != messaging.MemberID{} }

// isPresent reports whether the ring or the process group still lists the node.
// The ring and the group report changes independently.
func (r *Record) isPresent() bool { return r.inRing || r.hasController() }

// ExpectedDown reports whether the node has no controller because it was stopped or fenced.
func (r *Record) ExpectedDown() bool {
	return !r.hasController() && r.Is(Detached, Stopped, Fenced, CutOff, Booting)
}

// Clean reports whether the node is down and known to run nothing that could conflict with other nodes.
func (r *Record) Clean() bool { return !r.hasController() && r.Is(Stopped, Fenced, CutOff) }

// IsStopped reports whether the node is certain to be stopped. That is the case if this controller saw the node shut
// down with no active resource, and the node cannot have joined another partition since.
func (r *Record) IsStopped() bool { return r.Is(Stopped) && !r.hasController() && !r.isUnverified }

// WasFenced reports whether the node was fenced and has not completed a join since. The record's [State] does not show
// this, because the state changes to [Stopped] if a fenced node enters the ring and leaves again.
func (r *Record) WasFenced() bool { return r.wasFenced }

// SawLeave reports whether the controller of node r has witnessed the latest departure of the
// other node. That is the case if the controller of r was already in the process group when
// the other node's controller left.
func (r *Record) SawLeave(other *Record) bool { return r.crashes.startedAt < other.goneAt }

// Apply updates the record for an input.
func (r *Record) Apply(in Input, now time.Duration) {
	r.updateFacts(in, now)
	r.updateReturn(in, now)
	r.transition(in)
	if in == RingEntered && r.hasController() && !r.Is(Stopping) {
		// The node has just entered the ring, but its controller is already in the process group. There are two
		// possible causes. The process group may have reported the node's return before the ring did, or the process
		// group may never have noticed the node's absence.
		r.transition(ControllerJoined)
	}
	switch {
	case !r.inRing || r.Clean() || in == ControllerJoined && !r.Is(CrashLooping):
		r.Missing = Mark{}
	case !r.hasController() && !r.Missing.Set:
		r.Missing = MarkAt(now)
	}
}

// SetController notes that a controller of the node is in the group.
func (r *Record) SetController(m messaging.MemberID, now time.Duration) {
	if r.controller == m {
		return
	}
	r.controller = m
	r.Apply(ControllerJoined, now)
	if r.isUnverified {
		r.endReport(now) // This node may have missed the controller's join.
	}
}

// updateFacts applies the effects that an input has in every [State], such as a change of ring
// membership.
func (r *Record) updateFacts(in Input, now time.Duration) {
	switch in {
	case RingEntered:
		r.inRing = true
		r.Isolated = Mark{}
		r.identity.enteredAt = now
		if r.Is(Lost) {
			r.crashes.beginGrace(now) // The controller of a node that boots starts a moment after its ring has formed.
		}
	case RingLeft:
		if !r.ExpectedDown() && !r.Is(Stopping) {
			r.Isolated = MarkAt(now)
		}
		r.inRing = false
		r.identity.leftAt = now
		r.identity.departed()
		r.crashes = crashHistory{}
	case ControllerJoined:
		r.identity.voted = false
		r.identity.upSince = Mark{}
		r.VitalOutage = false
		r.crashes.startedAt = now
	case JoinConfirmed:
		r.wasFenced, r.refutedDevice = false, ""
	case fenceConfirmed, cutOffConfirmed, cutOffAssumed:
		r.wasFenced, r.refutedDevice = true, ""
	case ControllerDied:
		r.controller, r.goneAt = messaging.MemberID{}, now
		r.crashes.died(now)
	case ControllerUnreachable:
		r.controller, r.goneAt = messaging.MemberID{}, now
		r.Isolated = MarkAt(now)
		r.identity.departed()
		r.crashes.beginGrace(now)
	case ControllerExited:
		r.controller, r.goneAt = messaging.MemberID{}, now
		r.identity.isAway = true
		r.crashes = crashHistory{}
	case GroupLost:
		r.controller = messaging.MemberID{}
		r.crashes = crashHistory{}
		r.isUnverified = true
	}
}

func (r *Record) transition(in Input) {
	from := r.state
	to, ok := transitions[from][in]
	if !ok {
		return
	}
	if to == fromMembership {
		to = r.observedState()
	}
	if to == from {
		return
	}
	r.state = to
	switch in {
	case RingEntered, RingLeft, ControllerUnreachable, GroupLost, resourcesStopped, cutOffAssumed:
		// These inputs do not prove that the record is up to date, so an unverified record stays
		// unverified.
	default:
		r.isUnverified, r.isOutdated, r.recordedAsDown = false, false, false
	}
	if r.registry.OnChange != nil {
		r.registry.OnChange(r, from, in)
	}
}

func (r *Record) observedState() State {
	switch {
	case r.hasController():
		return Member
	case r.inRing:
		return Pending
	}
	return Unknown
}

// A Registry holds the records of all nodes. The zero value is empty and ready to use.
type Registry struct {
	// OnChange, if set, is called after each change of state.
	OnChange func(r *Record, from State, cause Input)

	records map[string]*Record
	sorted  []*Record // caches the result of All; nil after the set of records has changed
}

// Get returns the record for a node ID of the CIB, and creates the record if necessary.
func (g *Registry) Get(id string) *Record {
	if r := g.records[id]; r != nil {
		return r
	}
	if g.records == nil {
		g.records = map[string]*Record{}
	}
	r := &Record{ID: id, state: Unknown, registry: g}
	g.records[id], g.sorted = r, nil
	return r
}

// Remove forgets a node.
func (g *Registry) Remove(id string) {
	delete(g.records, id)
	g.sorted = nil
}

// All returns the records sorted by ID. The caller must not modify the slice.
func (g *Registry) All() []*Record {
	if g.sorted == nil {
		g.sorted = slices.SortedFunc(maps.Values(g.records), func(a, b *Record) int { return cmp.Compare(a.ID, b.ID) })
	}
	return g.sorted
}

// Distrust marks every record as unverified. The controller calls it whenever another partition might have quorum,
// or might have had quorum earlier. An absent node could join that partition and start resources without this
// controller's knowledge.
func (g *Registry) Distrust() {
	for _, r := range g.records {
		r.isUnverified, r.isOutdated = true, true
		r.identity.mayHaveRejoined = r.identity.isAway
	}
}
