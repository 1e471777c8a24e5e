// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"bytes"
	"cmp"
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

// A doubts map tracks ticket grants that a replica has dropped as a precaution, because its status section might
// be outdated. The key is the name of the grant, and the value is the ticket. Another partition might still hold
// such a grant. The replica records the grant as revoked only if a client revokes the ticket in the replica's own
// partition.
//
// The map is sent and saved together with the status section, and is never modified once it is in use.
type doubts map[string]string

// with returns a copy of d that includes the grant.
func (d doubts) with(grant, ticket string) doubts {
	all := doubts{grant: ticket}
	maps.Copy(all, d)
	return all
}

// A denials map records the latest ticket revocations that were made with quorum. A later merge must honor such a
// revocation even for a grant that the replicas did not know of. They might have lost their status section, and another
// partition might still hold the ticket.
//
// Each key combines the ticket with the node that sent the request, so two partitions never change the same entry. Each
// value is a number that grows with every revocation. The map is never modified once it is in use.
type denials map[string]uint64

// maxDenials bounds the number of keys in a denials map.
const maxDenials = 1024

// denialsPerRing is the range of revocation numbers that is reserved for each ring.
const denialsPerRing = 1 << 16

// with returns a copy of d that records another revocation of the ticket by the node, in the ring with the given
// number. The revocation's number is derived from the ring's, because the node may have lost power before it stored its
// previous revocation. A plain count would then repeat a number that other nodes have already seen.
func (d denials) with(ticket string, node messaging.NodeID, ring uint64) denials {
	number := max(1, ring*denialsPerRing)
	for _, earlier := range d {
		number = max(number, earlier+1)
	}
	return d.union(denials{fmt.Sprint(shortHash(ticket), ".", node): number})
}

// union merges two sets of revocations. For each key, it keeps the higher number. If the result would be too
// large, it drops the oldest revocations.
func (d denials) union(other denials) denials {
	if len(other) == 0 {
		return d
	}
	all := denials{}
	maps.Copy(all, d)
	for key, number := range other {
		all[key] = max(all[key], number)
	}
	if excess := len(all) - maxDenials; excess > 0 {
		byAge := func(a, b string) int { return cmp.Or(cmp.Compare(all[a], all[b]), cmp.Compare(a, b)) }
		for _, key := range slices.SortedFunc(maps.Keys(all), byAge)[:excess] {
			delete(all, key)
		}
	}
	return all
}

// The exceed method reports whether d has a revocation of the ticket that the argument "known" lacks.
func (d denials) exceed(known denials, ticket string) bool {
	prefix := shortHash(ticket)
	for key, n := range d {
		if strings.HasPrefix(key, prefix) && n > known[key] {
			return true
		}
	}
	return false
}

// supersedesDenials reports whether the ticket revocations (see [denials]) in the record
// "other" are obsolete, so that a merge must ignore them. Both records must have the same
// document identity.
//
// The revocations are obsolete if r shows that a majority began a new [term] after they were made. That majority knew
// of every revocation that an earlier majority had acknowledged. If a ticket is granted in the new term, it must
// therefore have been granted again after the revocation.
//
// The revocations are never obsolete if "other" is in a minor term (quorum without a
// majority). A group in a minor term can run at the same time as the majority, so it might
// have revoked a ticket after the majority granted it.
func (r *record) supersedesDenials(other *record) bool { return r.supersedes(other) }

// trackTickets records which ticket grants a write has created or revoked, and reports whether the write revoked a
// ticket. The name of a new grant is derived from the sender and the sequence number of the write. The write's
// position in the message order would not be suitable, because positions are ambiguous after a message loss.
func (c *Core) trackTickets(old *etree.Element, origin messaging.MemberID, seq uint64) (revoked bool) {
	if ticketsOf(old) == ticketsOf(c.root) {
		return false
	}
	next := c.grants.updatedFrom(c.root, shortHash(c.group, origin, seq))
	for _, id := range revokedTickets(old, c.root, c.grants, next) {
		if grant, wasGranted := c.grants[id]; wasGranted {
			c.record.revoke(grant)
			revoked = true
		}
		if c.standingOf(origin) != standingNone {
			c.record.Denied = c.record.Denied.with(id, origin.Node, c.groupRing)
			revoked = true
		}
	}
	revoked = c.revokeDoubtedGrants(next) || revoked
	c.grants, c.record.Granted = next, next
	c.checkpointDue = true
	return revoked
}

// revokedTickets returns the tickets that a write has revoked, given the documents and their grants before and after
// the write. A ticket counts as revoked if its grant has ended, or if its state has changed from unknown to not granted.
func revokedTickets(old, root *etree.Element, before, after grants) []string {
	revoked := slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(id string) bool { return after[id] != "" })
	for ticket := range document.Children(ticketsOf(root), "ticket_state") {
		id := document.ID(ticket)
		_, wasKnown := document.Lookup(document.ChildWith(ticketsOf(old), "ticket_state", "id", id), "granted")
		if _, known := document.Lookup(ticket, "granted"); known && !wasKnown && after[id] == "" {
			revoked = append(revoked, id)
		}
	}
	return revoked
}

// mayRevoke reports whether the write that was just applied might be a ticket revocation. That
// is the case if the write refers to a ticket (it changes, deletes or merely names it), and
// the ticket is not granted afterward. The client will rely on the revocation, so such a write
// must be on disk before it is acknowledged.
//
// The write must be stored even if the status section already showed the ticket as revoked. That section might be
// outdated, or the earlier revocation might not be on disk yet.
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

// The exceed method reports whether any ticket is granted in g but not in the argument "other".
func (g grants) exceed(other grants) bool {
	for id := range g {
		if other[id] == "" {
			return true
		}
	}
	return false
}

// revokeDoubtedGrants handles the grants that this replica has dropped as a precaution (see [doubts]). If a write
// has revoked or deleted the ticket of such a grant, the method records the grant as revoked. A later merge then
// ends the grant in other partitions too. The method reports whether it recorded any revocation. The argument
// holds the tickets that are granted after the write.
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

// revokeEndedGrants removes the ticket grants that a merged document must not keep, and
// reports whether it changed the document. It revokes a ticket if either of the following
// holds:
//
//   - Some member knows that the grant has ended.
//   - Some member has recorded a revocation of the ticket that the chosen status section lacks.
//
// If the chosen status section is outdated, its other grants cannot be trusted either. The
// method removes their "granted" attribute, which makes the state of each ticket unknown.
// Unlike a revocation, this does not end the grant in other partitions (see [doubts]).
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

// revocationOf checks whether a client has revoked a ticket. The caller passes a ticket that is still granted
// according to the status section that a merge has chosen. If the ticket was revoked, the method returns an
// explanation for the log. Otherwise it returns "".
func (c *Core) revocationOf(ticket string, source statement) string {
	switch {
	case slices.Contains(c.record.Revoked, c.grants[ticket]):
		return "a client revoked it on other nodes"
	case c.record.Denied.exceed(source.Record.Denied, ticket):
		return unorderedRevocation
	}
	return ""
}

// A replica sometimes drops a ticket grant without knowing of any request to revoke it. These constants are the reasons
// that the replica then logs.
const (
	noSnapshot     = "the node or its cluster stack was restarted, or cibd left no snapshot"
	oldSnapshot    = "cibd was down for too long to use its snapshot"
	ringChanged    = "the ring changed while cibd was down, so other nodes may have revoked the ticket"
	replicasAbsent = "cibd restarted, and cibd on another node did not return in time; " +
		"that node may have revoked the ticket"
	otherStatus    = "the cluster adopted another node's status section, in which the ticket is not granted"
	outdatedStatus = "the cluster may have revoked the ticket while the nodes that held it were absent"
	deviceVoteLost = "quorum was lost; absent nodes may have received the quorum device's vote and revoked the ticket"

	unorderedRevocation = "a client revoked the ticket on nodes that had not seen the grant, " +
		"and the revocation may be newer than the grant"
)

// reportDroppedGrants logs a message for each ticket that is no longer granted. The first argument holds the earlier
// grants. If a client is known to have revoked the ticket, the message reports the revocation. Otherwise the message
// states the reason that the caller passes.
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

// formerGrants holds the tickets that were granted before the daemon restarted, so that the replica can log any
// grant that it has lost. The replica keeps this value until its first synchronization ends.
type formerGrants struct {
	grants grants
	reason string // the reason to log if the grants turn out to be lost
}
