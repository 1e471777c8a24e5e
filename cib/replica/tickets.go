// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/messaging"
)

// grants maps each granted ticket to a unique name for its current grant. The
// names let a merge tell a revoked grant from a later grant of the same ticket. The map is
// never modified once it is in use.
type grants map[string]string

func ticketsOf(root *etree.Element) *etree.Element {
	return document.Child(document.Child(root, "status"), "tickets")
}

// updatedFrom returns the ticket grants in a document. Each grant has a unique name. A grant that
// is already in g keeps its name, and a new grant gets a name derived from the seed argument.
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

// doubts tracks the ticket grants that were dropped only because the status section may be outdated. It
// maps each grant's name to its ticket. Another partition may still hold such a grant. The grant is not
// recorded as revoked unless a client revokes the ticket in this partition.
//
// The map is sent and saved together with the status section, and is never modified once it is in use.
type doubts map[string]string

// with returns a copy of d that includes the grant.
func (d doubts) with(grant, ticket string) doubts {
	all := doubts{grant: ticket}
	maps.Copy(all, d)
	return all
}

// A denials map counts the requests to revoke a ticket that was not granted as far as the replicas knew. A merge
// must still honor such a request, because the replicas might have lost their status section while another
// partition holds the ticket. Each key combines the ticket and the revoking node, so that two partitions never
// increment the same count. The map is never modified once it is in use.
type denials map[string]uint64

// maxDenials bounds the number of keys in a denials map.
const maxDenials = 1024

// with returns a copy of d that counts one more revocation of the ticket by the node.
func (d denials) with(ticket string, node messaging.NodeID) denials {
	key := fmt.Sprint(shortHash(ticket), ".", node)
	return d.union(denials{key: d[key] + 1})
}

// union merges two sets of revocation counts. For each key, it keeps the higher count.
func (d denials) union(other denials) denials {
	if len(other) == 0 {
		return d
	}
	all := denials{}
	maps.Copy(all, d)
	for _, key := range slices.Sorted(maps.Keys(other)) {
		if all[key] > 0 || len(all) < maxDenials {
			all[key] = max(all[key], other[key])
		}
	}
	return all
}

// The exceed method reports whether d contains a revocation of the ticket that the other map lacks.
func (d denials) exceed(known denials, ticket string) bool {
	prefix := shortHash(ticket)
	for key, n := range d {
		if strings.HasPrefix(key, prefix) && n > known[key] {
			return true
		}
	}
	return false
}

// supersedesDenials reports whether a merge must ignore the ticket revocations that the record other counts (see
// [denials]). Both records must belong to the same document. The revocations are obsolete if r shows that a
// majority began a new [term] after they were made. That majority knew of every revocation that an earlier
// majority had acknowledged, so any grant in the new term is more recent than those revocations.
//
// The revocations still count if the other record's latest term is a minor one (quorum without a majority). A group
// in a minor term can run at the same time as the majority, so it may have revoked a ticket after the majority
// granted it.
func (r *record) supersedesDenials(other *record) bool { return r.supersedes(other) }

// trackTickets records the ticket grants that a write created or revoked, and reports whether the
// write revoked a ticket. It identifies the write by sender and sequence number, because positions
// in the message order are ambiguous after messages were lost.
func (c *Core) trackTickets(old *etree.Element, origin messaging.MemberID, seq uint64) (revoked bool) {
	if ticketsOf(old) == ticketsOf(c.root) {
		return false
	}
	next := c.grants.updatedFrom(c.root, shortHash(c.group, origin, seq))
	for _, id := range slices.Sorted(maps.Keys(c.grants)) {
		if _, granted := next[id]; !granted {
			c.record.revoke(c.grants[id])
			revoked = true
		}
	}
	for ticket := range document.Children(ticketsOf(c.root), "ticket_state") {
		id := document.ID(ticket)
		_, wasKnown := document.Lookup(document.ChildWith(ticketsOf(old), "ticket_state", "id", id), "granted")
		state, known := document.Lookup(ticket, "granted")
		if known && !wasKnown && !value.True(state) && c.hasTerms() && c.standingOf(origin) != standingNone {
			c.record.Denied = c.record.Denied.with(id, origin.Node)
			revoked = true
		}
	}
	revoked = c.revokeDoubtedGrants(next) || revoked
	c.grants, c.record.Granted = next, next
	c.checkpointDue = true
	return revoked
}

// mayRevoke reports whether the write that was just applied might be a ticket revocation. That is the case if the
// write changed, deleted or named a ticket, and the ticket is not granted after the write. The client will rely on
// the revocation, so the write must be on disk before it is acknowledged. This holds even if the ticket was
// already shown as revoked, because this replica's status section might be outdated, or the earlier revocation
// might not be on disk yet.
func (c *Core) mayRevoke(old *etree.Element, data []byte) bool {
	for before := range document.Children(ticketsOf(old), "ticket_state") {
		id := document.ID(before)
		if c.grants[id] != "" {
			continue
		}
		after := document.ChildWith(ticketsOf(c.root), "ticket_state", "id", id)
		if after == nil || !document.Equal(before, after) || namesTicket(data, id) {
			return true
		}
	}
	return false
}

// namesTicket reports whether a request's data appears to contain the state of a ticket.
func namesTicket(data []byte, id string) bool {
	return bytes.Contains(data, []byte("<ticket_state")) &&
		(bytes.Contains(data, []byte(`"`+id+`"`)) || bytes.Contains(data, []byte(`'`+id+`'`)))
}

// The exceed method reports whether g grants a ticket that the other map does not.
func (g grants) exceed(other grants) bool {
	for id := range g {
		if other[id] == "" {
			return true
		}
	}
	return false
}

// revokeDoubtedGrants checks whether a write has revoked or deleted a ticket that this replica had already dropped as
// a precaution (see [doubts]). If so, it records the dropped grant as revoked, so that a merge ends the grant in
// other partitions too. It reports whether it recorded any revocation. The argument holds the grants after the write.
func (c *Core) revokeDoubtedGrants(next grants) (revoked bool) {
	var remaining doubts
	for _, grant := range slices.Sorted(maps.Keys(c.doubts)) {
		id := c.doubts[grant]
		ticket := document.ChildWith(ticketsOf(c.root), "ticket_state", "id", id)
		_, known := document.Lookup(ticket, "granted")
		stillUnknown := ticket != nil && !known && c.grants[id] == ""
		if stillUnknown || next[id] != "" {
			remaining = remaining.with(grant, id)
			continue
		}
		c.record.revoke(grant)
		revoked = true
	}
	c.doubts = remaining
	return revoked
}

// isOutdated reports whether the cluster continued without the member whose status section a merge has chosen. The
// tickets in that section then cannot be trusted: the other members may have begun to revoke them, and lost power
// before they finished.
//
// A later minor [term] alone does not prove that the cluster continued without the member, because with two_node
// both sides might have kept quorum. Nor is it proof that the section comes from a snapshot, or from a replica
// that had dropped out of its group.
func (c *Core) isOutdated(source statement) bool {
	own := source.Record
	if source.InTerm || own.ID != c.record.ID {
		return false
	}
	return own.Promised.Major < c.record.Term.Major || source.LostQuorum && own.Term.compare(c.record.Term) < 0
}

// revokeEndedGrants removes the ticket grants that a merged document must not keep, and reports whether it changed
// the document. It revokes a ticket if any member knows that the grant has ended, or knows of a revocation that
// the chosen status section has missed.
//
// If the ticket was not revoked but the chosen section is outdated, the method only removes the ticket's "granted"
// attribute, which makes the ticket's state unknown. Unlike a revocation, this does not end the grant in other
// partitions (see [doubts]).
func (c *Core) revokeEndedGrants(root *etree.Element, source statement) bool {
	changed, outdated := false, c.isOutdated(source)
	for ticket := range document.Children(ticketsOf(root), "ticket_state") {
		id := document.ID(ticket)
		grant, granted := c.grants[id]
		if !granted {
			continue
		}
		switch reason := c.revocationOf(id, source); {
		case reason != "":
			document.Set(ticket, "granted", "false")
			c.record.revoke(grant)
			c.notice(1, "revoked a ticket while merging the CIBs of partitions", "ticket", id, "reason", reason)
		case outdated:
			document.Unset(ticket, "granted")
			c.doubts = c.doubts.with(grant, id)
			c.noticeDropped(id, outdatedStatus)
		default:
			continue
		}
		changed = true
	}
	c.grants = c.grants.updatedFrom(root, "")
	return changed
}

// revocationOf checks whether a client has revoked a ticket that the chosen status section still shows as granted. If
// so, it returns an explanation for the log. Otherwise it returns "".
func (c *Core) revocationOf(ticket string, source statement) string {
	switch {
	case slices.Contains(c.record.Revoked, c.grants[ticket]):
		return "a client revoked it on other nodes"
	case c.record.Denied.exceed(source.Record.Denied, ticket):
		return unorderedRevocation
	}
	return ""
}

// These are the reasons that a replica logs when it drops a ticket that no client is known to have revoked.
const (
	noSnapshot     = "the node or its cluster stack was restarted, or cibd left no snapshot"
	oldSnapshot    = "cibd was down for too long to use its snapshot"
	ringChanged    = "the ring changed while cibd was down, so other nodes may have revoked it"
	replicasAbsent = "cibd restarted, and another node's cibd, which may have revoked it, did not return in time"
	otherStatus    = "the status section of another node was chosen, and does not grant it"
	outdatedStatus = "the cluster continued without the nodes that held it, and may have revoked it"
	deviceVoteLost = "quorum was lost, and the quorum device may have voted for absent nodes that revoked it"

	unorderedRevocation = "a client revoked it on nodes that did not know of the grant, possibly after the grant"
)

// reportDroppedGrants logs a message for each ticket in earlier that is no longer granted. If a client is known to
// have revoked the ticket, the message says so. Otherwise the message gives the reason that the caller passes.
func (c *Core) reportDroppedGrants(earlier grants, reason string) {
	for _, id := range slices.Sorted(maps.Keys(earlier)) {
		switch {
		case c.grants[id] != "":
		case slices.Contains(c.record.Revoked, earlier[id]):
			c.notice(0, "ticket was revoked on other nodes", "ticket", id)
		default:
			c.noticeDropped(id, reason)
		}
	}
}

func (c *Core) noticeDropped(ticket, reason string) {
	c.notice(1, "ticket dropped without a revocation", "ticket", ticket, "reason", reason)
}

// formerGrants holds the tickets that were granted before the daemon restarted, so that their loss can
// be logged. It is kept until the first synchronization ends.
type formerGrants struct {
	grants grants
	reason string // the reason to log if the grants turn out to be lost
}
