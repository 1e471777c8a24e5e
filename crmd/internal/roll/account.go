// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/lrmd/hold"
)

// An account is a controller's upper bound on the holds of an executor that it is connected to. The bound consists of
// what the executor has announced, and of the permits that the executor may still admit.
type account struct {
	seal    hold.Seal // empty until the executor has answered
	tag     string    // of the seal that is awaited, or ""
	held    map[string][]hold.Hold
	permits map[string][]permit
	issued  hold.Position
	// isReported is set if the table follows this account, so that its changes have to be sent.
	isReported bool
}

// A permit is a [hold.Permit] that is outstanding, with the holds that it can add.
type permit struct {
	position hold.Position
	adds     []hold.Hold
}

func newAccount() *account {
	return &account{held: map[string][]hold.Hold{}, permits: map[string][]permit{}}
}

// bound returns the most that the executor can hold of one resource, or of all resources if the name is empty.
func (a *account) bound(resource string) holds {
	names := []string{resource}
	if resource == "" {
		names = slices.AppendSeq(slices.Collect(maps.Keys(a.held)), maps.Keys(a.permits))
	}
	s := holds{}
	for _, name := range names {
		s.add(a.held[name])
		for _, p := range a.permits[name] {
			s.add(p.adds)
		}
	}
	return s
}

func (a *account) issue(resource string, adds ...hold.Hold) hold.Permit {
	a.issued++
	a.permits[resource] = append(a.permits[resource], permit{a.issued, adds})
	return hold.Permit{Seal: a.seal, Position: a.issued}
}

func (a *account) dropPermits(resource string, matches func(permit) bool) {
	if a.permits[resource] = slices.DeleteFunc(a.permits[resource], matches); len(a.permits[resource]) == 0 {
		delete(a.permits, resource)
	}
}

// apply takes in an update from the executor.
func (a *account) apply(u hold.Update) {
	if u.Resource == "" {
		a.seal = u.Seal
		clear(a.held)
		clear(a.permits)
	} else if u.Seal != a.seal {
		return // The update for that seal was lost with a connection, so a new seal has been requested.
	}
	delete(a.held, u.Resource)
	a.dropPermits(u.Resource, func(p permit) bool { return p.position <= u.Position })
	for _, h := range u.Holds {
		a.held[h.Resource] = append(a.held[h.Resource], h)
	}
}

// Reseal makes this member ask an executor for all its holds. Call it when a connection to the executor has been made.
func (m *Member) Reseal(machine Machine) {
	if m.accounts[machine] == nil {
		m.accounts[machine] = newAccount()
	}
	if a := m.accounts[machine]; !machine.isRemote() {
		m.requestSeal(machine)
	} else if a.isReported, a.tag = false, ""; m.IsOpen() {
		m.send(Message{Kind: Attach, Machine: machine})
	}
}

// Failed handles the failure of a request with a permit. Only a new seal proves that the executor will not admit the permit later.
func (m *Member) Failed(machine Machine, p hold.Permit) {
	if a := m.accounts[machine]; a != nil && a.seal == p.Seal && a.tag == "" {
		m.Reseal(machine)
	}
}

func (m *Member) requestSeal(machine Machine) {
	m.seals++
	tag := fmt.Sprintf("%s/%d", m.process, m.seals)
	m.accounts[machine].tag = tag
	m.out.Seal = append(m.out.Seal, SealRequest{machine, tag})
}

// Detach ends this member's connection to a remote node. The table keeps the node's holds.
func (m *Member) Detach(remote Machine) { delete(m.accounts, remote) }

// IsSealed reports whether this member knows what the executor of its own node holds. It enters no round before that.
func (m *Member) IsSealed() bool { return m.accounts[m.self].seal != "" }

// AwaitsSeal reports whether an executor has yet to answer a request for a seal.
func (m *Member) AwaitsSeal(machine Machine) bool {
	a := m.accounts[machine]
	return a != nil && a.tag != ""
}

// Own returns the most that an executor can hold, according to this member's connection to it. A resource name limits the
// result to that resource.
func (m *Member) Own(machine Machine, resource string) []hold.Hold {
	if a := m.accounts[machine]; a != nil {
		return a.bound(resource).list()
	}
	return nil
}

// IsSettled reports whether an executor has answered all permits for a resource.
func (m *Member) IsSettled(machine Machine, resource string) bool {
	a := m.accounts[machine]
	return a != nil && len(a.permits[resource]) == 0
}

// OnUpdate handles an update from an executor.
func (m *Member) OnUpdate(machine Machine, u hold.Update) {
	a := m.accounts[machine]
	if a == nil {
		return
	}
	isAnswer := a.tag != "" && u.Tag == a.tag
	if isAnswer {
		a.tag = ""
	}
	switch {
	case u.Resource != "" || !machine.isRemote():
		m.change(machine, u.Resource, func() { a.apply(u) })
	case isAnswer:
		a.apply(u)
		a.isReported = true
		m.send(Message{Kind: Report, Machine: machine, Holds: a.bound("").list(), Position: m.table.links[machine].attachedAt})
	case a.isReported:
		// Another node may have attached the machine and reported in the meantime. A permit with this later seal could then
		// add a hold that the table lacks.
		m.Reseal(machine)
	}
}

// change runs a function that alters an account, and tells the table how the bound of a resource has changed.
func (m *Member) change(machine Machine, resource string, alter func()) {
	a := m.accounts[machine]
	before := a.bound(resource)
	alter()
	if !a.isReported {
		return
	}
	after := a.bound(resource)
	if found := slices.DeleteFunc(after.list(), before.has); len(found) > 0 {
		m.send(Message{Kind: Found, Machine: machine, Holds: found})
	}
	if ended := slices.DeleteFunc(before.list(), after.has); len(ended) > 0 {
		m.send(Message{Kind: Release, Machine: machine, Holds: ended, Position: m.table.position})
	}
}

// Pin returns the permit with which an executor expects a live migration from the named node, or with which it stops
// expecting one if the name is empty. For a remote node, it fails until this member's report has been delivered. Before that,
// another member may have attached the node and begun a migration that this member has yet to read about.
//
// The caller sends the claim once the permit is settled and [Member.Own] still lists the pin. It unpins only in an open round,
// if no claim of its own for the resource is due or under way, and the source is accounted for and has no outgoing hold.
func (m *Member) Pin(machine Machine, resource, source string) (p hold.Permit, err error) {
	a := m.accounts[machine]
	if a == nil || !a.isReported || m.table.speakerFor(machine) != m.self {
		return p, ErrAbsent
	}
	if m.isSpoiled {
		return p, ErrNotOpen // The other nodes may count this one as down, so it must not gain a hold.
	}
	var adds []hold.Hold
	if source != "" {
		adds = []hold.Hold{{Resource: resource}, {Resource: resource, Role: hold.Incoming, Peer: source}}
	}
	m.change(machine, resource, func() { p = a.issue(resource, adds...) })
	return p, nil
}
