// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// lossPolicy defines what happens to a resource when its ticket is lost.
type lossPolicy int

const (
	lossStop lossPolicy = iota
	lossDemote
	lossFence
	lossFreeze
)

// ticketRef is a resource's dependency on a ticket.
type ticketRef struct {
	ticket *status.Ticket
	loss   lossPolicy
	role   status.Role
}

func (t *ticketRef) isHeld() bool { return t.ticket.Granted && !t.ticket.Standby }

// unpackTicket parses an rsc_ticket element.
func (s *scheduler) unpackTicket(e *etree.Element) {
	name := document.Get(e, "ticket")
	if name == "" {
		s.errorf("ignoring constraint '" + document.ID(e) + "' without ticket")
		return
	}
	t := s.c.Ticket(name)
	x, ok := s.expandUnaryTags(e, "rsc-role")
	if !ok {
		return
	}
	sets := false
	for set := range document.Children(x, "resource_set") {
		sets = true
		role, has := document.Lookup(set, "role")
		list, ok := s.setMembers(set)
		for _, r := range list {
			s.addTicketDependency(x, r, t, optionalAttr{role, has})
		}
		if !ok {
			return
		}
	}
	if sets {
		return
	}
	r := s.resource(document.Get(x, "rsc"))
	if r == nil {
		s.errorf("ignoring constraint '" + document.ID(x) + "' because resource '" + document.Get(x, "rsc") +
			"' does not exist")
		return
	}
	role, has := document.Lookup(x, "rsc-role")
	s.addTicketDependency(x, r, t, optionalAttr{role, has})
}

func (s *scheduler) addTicketDependency(e *etree.Element, r *rsc, t *status.Ticket, spec optionalAttr) {
	role, ok := s.constraintRole(document.ID(e), spec.value, spec.has)
	if !ok {
		return
	}
	ref := &ticketRef{ticket: t, role: role}
	switch strings.ToLower(document.Get(e, "loss-policy")) {
	case "fence":
		if s.c.Options.FencingEnabled {
			ref.loss = lossFence
		} else {
			s.errorf("resetting 'loss-policy' for ticket '" + t.ID + "' to 'stop' because fencing is not configured")
		}
	case "freeze":
		ref.loss = lossFreeze
	case "demote":
		ref.loss = lossDemote
	case "stop":
	default:
		if role == status.RolePromoted {
			ref.loss = lossDemote
		}
	}
	r.tickets = append(r.tickets, ref)
	if !ref.isHeld() {
		r.applyTicket(ref)
	}
}

// applyTicket applies the loss policy of a ticket that is not granted or is in standby.
func (r *rsc) applyTicket(t *ticketRef) {
	if len(r.children) > 0 {
		for _, k := range r.children {
			k.applyTicket(t)
		}
		return
	}
	why := r.s.cause(CauseTicket, t.ticket.ID, nil)
	roleMatches := t.role == status.RoleUnknown || t.role == r.Role
	switch {
	case t.ticket.Granted || len(r.ActiveOn) == 0:
		if t.role != status.RolePromoted || t.loss == lossStop {
			r.banForTicket(why)
		}
	case t.loss == lossStop, t.loss == lossDemote && t.role != status.RolePromoted:
		r.banForTicket(why)
	case t.loss == lossFence && (roleMatches || t.role == status.RolePromoted && r.isBetweenRoles()):
		r.banForTicket(why)
		if len(t.ticket.State) == 0 && r.s.c.IsRunByQuorate() {
			return // do not fence: the ticket's state is unknown, and the ticket was not revoked
		}
		for _, n := range r.ActiveOn {
			if n.Online && !r.s.c.CanFence(n) && r.s.c.IsRunByQuorate() {
				// Marking the node as unclean would block the stop, and the resource would keep running.
				r.s.c.Warnings = appendNew(r.s.c.Warnings,
					"stopping resource "+r.ID+" after the loss of ticket "+t.ticket.ID+", because node "+n.Name+" cannot be fenced")
				continue
			}
			r.s.fenceAfterTicketLoss(n)
		}
	case t.loss == lossFreeze && roleMatches:
		r.Clear(status.Managed)
		r.Set(status.Blocked)
		if r.s.c.IsRunByQuorate() {
			r.s.c.Warnings = appendNew(r.s.c.Warnings, "resource "+r.PrintableID()+" is frozen because ticket "+t.ticket.ID+
				" is not granted; the resources that depend on it are stopped")
		}
	}
}

// isBetweenRoles reports whether an instance might be in the promoted role even though its
// recorded role is not Promoted. That is the case while a promotion is running, and after a
// failed demotion until the instance has stopped.
func (r *rsc) isBetweenRoles() bool {
	return r.Is(status.PromotionHidden) || r.Is(status.DemoteFailed) && r.s.c.IsRunByQuorate()
}

// banForTicket bans a primitive from all nodes because a ticket that the primitive needs is not held. In a Quorate
// cluster, the ban also applies to a primitive that runs inside a bundle's container.
func (r *rsc) banForTicket(why *Cause) {
	r.adjustScore(nil, -infinity, why)
	if r.s.c.IsRunByQuorate() {
		r.mark(lacksTicket)
	}
}

// requirePromotionTickets prevents the promotion of a clone if the promoted role needs a ticket that is not held.
// If the clone is part of a bundle, the bundle's ticket constraints count too. Pacemaker ignores the bundle's
// ticket constraints here.
func (r *rsc) requirePromotionTickets() {
	tickets := r.tickets
	if r.parent != nil && r.s.c.IsRunByQuorate() {
		tickets = slices.Concat(tickets, r.parent.tickets)
	}
	for _, t := range tickets {
		if t.role == status.RolePromoted && !t.isHeld() {
			r.adjustScore(nil, -infinity, r.s.cause(CauseTicket, t.ticket.ID, nil))
		}
	}
}
