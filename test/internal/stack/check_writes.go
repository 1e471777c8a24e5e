// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/replica"
)

// This file checks that acknowledged configuration writes are never lost (guarantee G5).

// A writeLog records each CIB write of the administrator that the cluster has acknowledged.
type writeLog struct {
	last    int // the serial number of the last write
	notes   []*note
	ticket  int  // the serial number of the last change of the ticket
	revoked bool // the administrator has tried to revoke the ticket, and has not granted it again
	wiped   bool // a disk was replaced

	revocation int // the serial number of the last attempt to revoke the ticket
}

type note struct {
	id string
	// mayBeLost is set if the cluster is allowed to lose the write. That is the case if it was made to an empty CIB,
	// or if most of the disks that had it were replaced.
	mayBeLost bool
}

func noteID(n int) string { return "note-" + strconv.Itoa(n) }

func hasNote(root *etree.Element, id string) bool {
	set := document.ChildWith(document.Section(root, "crm_config"), "cluster_property_set", "id", "notes")
	return document.ChildWith(set, "nvpair", "id", id) != nil
}

func isConfigured(root *etree.Element) bool { return document.Section(root, "rsc_defaults") != nil }

func ticketOf(root *etree.Element) *etree.Element {
	return document.Child(document.Child(document.Child(root, "status"), "tickets"), "ticket_state")
}

func ticketSerial(root *etree.Element) int {
	serial, _ := strconv.Atoi(document.Get(ticketOf(root), "serial"))
	return serial
}

// hasQuorum reports whether the CIB daemons in m's ring make up a majority of the configured nodes.
func (w *world) hasQuorum(m *machine) bool {
	return m.bus.isWorking() && w.isMajority(len(m.bus.ring.membersOf(cibGroup)))
}

// onWriteAcknowledged records a write. Forced writes are not recorded.
func (w *world) onWriteAcknowledged(m *machine, id string) {
	w.ledger.notes = append(w.ledger.notes, &note{id: id, mayBeLost: !isConfigured(m.cib.core.Root())})
}

func (w *world) ticketAcknowledged(m *machine, serial int) {
	if w.hasQuorum(m) {
		w.ledger.ticket = max(w.ledger.ticket, serial)
		w.onTicketChanged(serial)
	}
}

// replaceDisk replaces a machine with a new machine that has an empty disk.
func (w *world) replaceDisk(m *machine) {
	m.powerOff("it is replaced")
	m.disk = cibDisk{replaced: true}
	w.ledger.wiped, m.fencingStatus.isVoter = true, false
	replaced := slices.DeleteFunc(slices.Clone(w.nodes), func(o *machine) bool { return !o.disk.replaced })
	w.promise.isAssumptionBroken = w.promise.isAssumptionBroken || w.isMajority(len(replaced))
	for _, n := range w.ledger.notes {
		holders := 0
		for _, o := range w.nodes {
			if o.disk.stored != nil && hasNote(o.disk.stored, n.id) {
				holders++
			}
		}
		n.mayBeLost = n.mayBeLost || !w.isMajority(holders)
	}
}

// onPublish runs when a replica replaces its CIB. It checks that the new
// document contains the acknowledged writes.
func (w *world) onPublish(m *machine, p *replica.Publish) {
	if document.Child(p.Old, "configuration") != document.Child(p.New, "configuration") {
		w.activeAt = w.now
	}
	if !p.Whole {
		return
	}
	if isConfigured(p.Old) && !isConfigured(p.New) {
		w.fail("G5", "an empty configuration replaced the real one", "on %s", m.name)
	}
	for _, n := range w.ledger.notes {
		if !n.mayBeLost && hasNote(p.Old, n.id) && !hasNote(p.New, n.id) {
			w.fail("G5", "a merge lost an acknowledged write", "%s on %s", n.id, m.name)
		}
	}
	old, now := ticketSerial(p.Old), ticketSerial(p.New)
	if old == w.ledger.ticket && 0 < now && now < old && !w.ledger.wiped {
		w.fail("G5", "a merge rolled back a ticket", "on %s", m.name)
	}
}

// checkWritesAtEnd checks that every replica has every write. The check applies only if
// all nodes are in one partition with quorum.
func (w *world) checkWritesAtEnd() {
	away := func(m *machine) bool { return m.configured && !m.isHealthy() }
	if slices.ContainsFunc(w.nodes, away) {
		return
	}
	for _, m := range w.nodes {
		for _, n := range w.ledger.notes {
			if m.configured && !n.mayBeLost && !hasNote(m.cib.core.Root(), n.id) {
				w.fail("G5", "an acknowledged write is gone", "%s on %s", n.id, m.name)
			}
		}
	}
}
