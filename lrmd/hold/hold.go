// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hold

import (
	"cmp"
	"errors"
)

// A Role says in which way a machine holds a resource.
type Role uint8

// These are the roles. A machine that holds a resource in any other role normally holds it as Active too.
const (
	// Active means that the resource may be running.
	Active Role = iota
	// Promoted means that the resource may be promoted.
	Promoted
	// Outgoing means that a migrate_to is queued or running, or that its agent could not be killed.
	Outgoing
	// Incoming is a pin: the resource may arrive at any moment, so no stop or probe ends its hold.
	Incoming
)

// A Hold says that a resource may have a role on a machine.
type Hold struct {
	Resource string // the name that the executor uses, such as web or db:1
	Role     Role   `json:",omitzero" codec:",omitempty"`
	Peer     string `json:",omitzero" codec:",omitempty"` // the name of the node at the other end of a migration
}

// A Seal names one moment at which an executor listed all of its holds. The executor never uses a name twice, not even
// after a restart.
type Seal string

// A Position orders permits or claims, beginning with 1.
type Position uint64

// A Permit accompanies an activation whose claim has been granted, or a change of a pin.
type Permit struct {
	Seal     Seal // the latest seal that the controller knew of
	Position Position
}

// An Update tells the controller what the executor holds.
type Update struct {
	Seal Seal // the current seal
	// Resource is the resource whose holds are listed. It is empty for a new seal, which lists all holds.
	Resource string
	Holds    []Hold
	// Position is that of the last permit for Resource that was admitted under this seal, or 0.
	Position Position
	// Tag is the tag of the request for a new seal.
	Tag string
}

// ErrExpired means that an activation was refused because the cluster may no longer expect it.
var ErrExpired = errors.New("the permit to activate the resource has expired, so the cluster has to plan the action again")

// A Gate decides which permits an executor accepts. The zero value accepts none.
type Gate struct {
	seal Seal
	last map[string]Position
}

// Seal makes the gate refuse all permits that exist so far. The executor's holds at this moment therefore cover every
// activation that a controller has ordered.
func (g *Gate) Seal(name Seal) { *g = Gate{seal: name, last: map[string]Position{}} }

// Admit returns nil if a permit is valid. A permit is good once, and expires when a later one for the same resource is
// admitted.
func (g *Gate) Admit(resource string, p Permit) error {
	if g.seal == "" || p.Seal != g.seal || p.Position <= g.last[resource] {
		return ErrExpired
	}
	g.last[resource] = p.Position
	return nil
}

// Update returns the update that announces the given holds of a resource.
func (g *Gate) Update(resource string, holds []Hold) Update {
	return Update{Seal: g.seal, Resource: resource, Holds: holds, Position: g.last[resource]}
}

// Compare orders holds by resource, role and peer.
func Compare(a, b Hold) int {
	return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Role, b.Role), cmp.Compare(a.Peer, b.Peer))
}
