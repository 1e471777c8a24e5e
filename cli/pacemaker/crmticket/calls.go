// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"context"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/output"
)

// An Action is something that [Do] can do with a ticket.
type Action int

// These are the actions.
const (
	Show            Action = iota // print whether the ticket is granted
	ShowLastGranted               // print when the ticket was last granted
	Grant                         // grant the ticket to this site, without checking the other sites
	Revoke                        // revoke the ticket from this site
	Standby                       // cleanly stop the resources that depend on the ticket
	Activate                      // undo Standby
	Delete                        // delete the state of a ticket that is not granted
)

// Do acts on a ticket for another front end, such as the crm shell. It prints the result and any error as crm_ticket
// does.
func Do(ctx context.Context, io *cli.IO, a Action, ticket string) error {
	c := &invocation{ticket: ticket, out: output.NewReport("crm_ticket", nil)}
	switch a {
	case Show:
		c.verb = "info"
	case ShowLastGranted:
		c.verb, c.arg = "get-attr", "last-granted"
	case Grant:
		c.state.access, c.force = "grant", true
	case Revoke:
		c.state.access, c.force = "revoke", true
	case Standby:
		c.state.mode = "standby"
	case Activate:
		c.state.mode = "activate"
	case Delete:
		c.verb = "cleanup"
	}
	return c.out.Run(io, func() error { return c.run(ctx, io) })
}
