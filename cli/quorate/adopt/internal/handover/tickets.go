// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"cmp"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// boothd keeps running during a migration, and keeps renewing its leases although it cannot write them to the CIB. It
// does not repeat a write that has failed, so it can lose a ticket without leaving a trace in the CIB. Only boothd
// therefore knows whether a ticket may be granted again after the migration. The saved status must not decide that.

// A Lease is what the site's boothd reports about a ticket.
type Lease struct {
	Held    bool   // this site holds the ticket
	Owner   string // this site's ID, if Held
	Expires string // the end of the lease in seconds since the epoch, if Held; empty for a manual ticket
}

// leaseAttributes are the attributes of a ticket that describe booth's lease.
var leaseAttributes = []string{"granted", "owner", "expires"}

func isGranted(ticket *etree.Element) bool { return document.Get(ticket, "granted") == "true" }

func isLeased(ticket *etree.Element) bool { return document.Get(ticket, "expires") != "" }

// BoothConfigs returns the configuration files of the cluster's booth-site resources.
func (s *State) BoothConfigs() []string {
	var files []string
	for _, r := range s.primitives() {
		if agentName(r) == "ocf:pacemaker:booth-site" {
			files = append(files, cmp.Or(s.result.Cluster.Params(r, nil)["config"], "/etc/booth/booth.conf"))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(files)))
}

// LeasedTickets returns the tickets that are granted for a limited time.
func (s *State) LeasedTickets() []string {
	var names []string
	for t := range document.All(s.root, "ticket_state") {
		if isGranted(t) && isLeased(t) {
			names = append(names, document.ID(t))
		}
	}
	return names
}

// TicketObstacles lists the granted tickets that nothing would renew during a migration.
func (s *State) TicketObstacles(leases map[string]Lease) []string {
	var out []string
	for _, name := range s.LeasedTickets() {
		if !leases[name].Held {
			out = append(out, "ticket "+name+" might expire during the migration, because no running booth-site "+
				"resource holds its lease: start booth, or revoke the ticket")
		}
	}
	return out
}

// LostTickets returns the tickets that were leased to this site in the earlier state, and are not granted now.
func (s *State) LostTickets(earlier *State) []string {
	return slices.DeleteFunc(earlier.LeasedTickets(), func(name string) bool { return isGranted(s.ticket(name)) })
}

func (s *State) ticket(name string) *etree.Element {
	return document.ByID(s.root, "ticket_state", name)
}

// RestoreTickets returns commands that copy the attributes of tickets from an earlier cluster status. The commands do
// not overwrite a value that the current status already has, and leave leases to [State.FollowBooth].
func (s *State) RestoreTickets(earlier *State) [][]string {
	var commands [][]string
	for old := range document.All(earlier.root, "ticket_state") {
		now, update := s.ticket(document.ID(old)), document.New("ticket_state", "id", document.ID(old))
		for _, a := range old.Attr {
			if _, set := document.Lookup(now, a.Key); !set && !(isLeased(old) && slices.Contains(leaseAttributes, a.Key)) {
				document.Set(update, a.Key, a.Value)
			}
		}
		if len(update.Attr) > 1 {
			commands = append(commands, ticketCommand(update))
		}
	}
	return commands
}

// FollowBooth returns commands that grant the tickets that booth holds, and revoke those of its tickets that it does
// not hold. A lease can change while the commands run. The caller must therefore read the CIB and then the leases
// again, until there are no commands.
func (s *State) FollowBooth(leases map[string]Lease) [][]string {
	names := append(s.LeasedTickets(), slices.Collect(maps.Keys(leases))...)
	var commands [][]string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		lease, update := leases[name], document.New("ticket_state", "id", name, "granted", "false")
		if lease.Held == isGranted(s.ticket(name)) {
			continue
		}
		if lease.Held {
			document.Set(update, "granted", "true")
			document.Set(update, "owner", lease.Owner)
			document.Set(update, "expires", cmp.Or(lease.Expires, "0"))
		}
		commands = append(commands, ticketCommand(update))
	}
	return commands
}

func ticketCommand(ticket *etree.Element) []string {
	text := "<status><tickets>" + string(document.Compact(ticket)) + "</tickets></status>"
	return []string{"cibadmin", "--modify", "--scope=status", "--xml-text=" + text}
}
