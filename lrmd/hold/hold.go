// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hold

import "errors"

// A Hold says that a resource may be active on a machine. A promoted resource has two holds, one with Promoted set and
// one without.
type Hold struct {
	Resource string // the name that the executor uses, such as web or db:1
	Promoted bool
}

// A Seal names one moment at which an executor listed all of its holds. The executor never uses a name twice, not even
// after a restart.
type Seal string

// A Position numbers the claims that have been granted in a round, beginning with 1.
type Position uint64

// A Permit accompanies an activation whose claim has been granted.
type Permit struct {
	Seal     Seal // the latest seal that the controller knew of
	Position Position
}

// ErrExpired means that an activation was refused because the cluster may no longer expect it.
var ErrExpired = errors.New("the permit to activate the resource has expired, so the cluster has to plan the action again")

// A Gate decides which activations an executor accepts. The zero value accepts none.
type Gate struct {
	seal Seal
	last Position
}

// Seal makes the gate refuse all permits that exist so far. The executor's holds at this moment therefore cover every
// activation that the controller has ordered.
func (g *Gate) Seal(name Seal) { *g = Gate{seal: name} }

// Admit returns nil if an activation may be queued. A permit is good once, and expires when a later permit is admitted.
func (g *Gate) Admit(p Permit) error {
	if g.seal == "" || p.Seal != g.seal || p.Position <= g.last {
		return ErrExpired
	}
	g.last = p.Position
	return nil
}

// Position returns the position up to which the gate admits no further permit. The executor reports it with each hold
// that ends, because a later activation may still be on its way.
func (g *Gate) Position() Position { return g.last }
