// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// grants maps each granted ticket to a unique name for its current grant. The
// names let a merge tell a revoked grant from a later grant of the same ticket. The map is
// never modified once it is in use.
type grants map[string]string

func ticketsOf(root *etree.Element) *etree.Element {
	return document.Child(document.Child(root, "status"), "tickets")
}

// updatedFrom returns the ticket grants in a document. Grants that are already in g keep their
// names. The name of each new grant is derived from seed.
func (g grants) updatedFrom(root *etree.Element, seed string) grants {
	next := grants{}
	for ticket := range document.Children(ticketsOf(root), "ticket_state") {
		if !value.True(document.Get(ticket, "granted")) {
			continue
		}
		id := document.ID(ticket)
		name, known := g[id]
		if !known {
			name = shortHash(id, document.Get(ticket, "last-granted"), seed)
		}
		next[id] = name
	}
	return next
}

// trackTickets records the ticket grants that a write created or revoked. It reports
// whether the write revoked a grant.
func (c *Core) trackTickets(old *etree.Element) (revoked bool) {
	if ticketsOf(old) == ticketsOf(c.root) {
		return false
	}
	next := c.grants.updatedFrom(c.root, shortHash(c.group, c.applied))
	for _, id := range slices.Sorted(maps.Keys(c.grants)) {
		if _, granted := next[id]; !granted {
			c.record.revoke(c.grants[id])
			revoked = true
		}
	}
	c.grants = next
	c.checkpointDue = true
	return revoked
}

// revokeEndedGrants revokes a ticket in a merged document if any member knows that the ticket's
// grant has ended. If the status section is outdated, it revokes all tickets. It reports
// whether it changed root.
func (c *Core) revokeEndedGrants(root *etree.Element, outdated bool) bool {
	changed := false
	for ticket := range document.Children(ticketsOf(root), "ticket_state") {
		grant, granted := c.grants[document.ID(ticket)]
		if granted && (outdated || slices.Contains(c.record.Revoked, grant)) {
			document.Set(ticket, "granted", "false")
			c.record.revoke(grant)
			c.notice(1, "ticket revoked at a merge", "ticket", document.ID(ticket), "status_outdated", outdated)
			changed = true
		}
	}
	c.grants = c.grants.updatedFrom(root, "")
	return changed
}
