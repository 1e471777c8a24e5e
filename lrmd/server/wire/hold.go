// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"github.com/quorate/quorate/lrmd/hold"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// FromPermit converts a permit to its protobuf message.
func FromPermit(p hold.Permit) *lrmdv1.Permit {
	return &lrmdv1.Permit{Seal: string(p.Seal), Position: uint64(p.Position)}
}

// ToPermit is the inverse of [FromPermit].
func ToPermit(p *lrmdv1.Permit) hold.Permit {
	return hold.Permit{Seal: hold.Seal(p.GetSeal()), Position: hold.Position(p.GetPosition())}
}

// FromUpdate converts an update to its protobuf message.
func FromUpdate(u hold.Update) *lrmdv1.HoldUpdate {
	p := &lrmdv1.HoldUpdate{Seal: string(u.Seal), Resource: u.Resource, Position: uint64(u.Position), Tag: u.Tag}
	for _, h := range u.Holds {
		p.Holds = append(p.Holds, &lrmdv1.Hold{Resource: h.Resource, Role: uint32(h.Role), Peer: h.Peer})
	}
	return p
}

// ToUpdate is the inverse of [FromUpdate].
func ToUpdate(p *lrmdv1.HoldUpdate) hold.Update {
	u := hold.Update{Seal: hold.Seal(p.GetSeal()), Resource: p.GetResource(), Position: hold.Position(p.GetPosition()), Tag: p.GetTag()}
	for _, h := range p.GetHolds() {
		role := hold.Role(h.GetRole()) //nolint:gosec // executors send only the roles of package hold
		u.Holds = append(u.Holds, hold.Hold{Resource: h.GetResource(), Role: role, Peer: h.GetPeer()})
	}
	return u
}
