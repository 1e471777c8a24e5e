// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/ticket"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// ticketChanges holds the changes to a ticket that the command line requests. The options -S and -v
// come in pairs: names[i] is set to values[i].
type ticketChanges struct {
	// The field access is "grant" or "revoke", and the field mode is "standby" or "activate". Each holds the last of
	// its two options, or "" if neither is given.
	access, mode          string
	names, values, remove []string
}

func (w *ticketChanges) flags(fs *pflag.FlagSet) {
	cli.AddVerb(fs, &w.access, nil, "grant", "g", false, "Grant a ticket to this site (needs --force)")
	cli.AddVerb(fs, &w.access, nil, "revoke", "r", false, "Revoke a ticket from this site (needs --force)")
	cli.AddVerb(fs, &w.mode, nil, "standby", "s", false,
		"Cleanly stop the resources that depend on a ticket, in preparation for revoking the ticket")
	cli.AddVerb(fs, &w.mode, nil, "activate", "a", false, "Undo --standby")
	fs.StringArrayVarP(&w.names, "set-attr", "S", nil, "Set this `attribute` of a ticket to the value given with -v")
	fs.StringArrayVarP(&w.values, "attr-value", "v", nil, "The `value` to set with -S")
	fs.StringArrayVarP(&w.remove, "delete-attr", "D", nil, "Delete this `attribute` of a ticket")
}

func (w *ticketChanges) check() error {
	for _, v := range w.values {
		if err := cli.RefuseMask("crm_ticket", v); err != nil {
			return err
		}
	}
	given, values := len(w.names), len(w.values)
	switch {
	case given > values:
		return exit.Errorf(exit.Usage, "Must supply attribute value with -v for -S %s", w.names[values])
	case given < values:
		return exit.Errorf(exit.Usage, "Must supply attribute name with -S for -v %s", w.values[given])
	case slices.Contains(w.names, "") || slices.Contains(w.names, "id") || slices.Contains(w.remove, "id"):
		return exit.Errorf(exit.Usage, "A ticket attribute name must not be empty or 'id'")
	case given+len(w.remove) == 0 && w.access == "" && w.mode == "":
		return exit.Errorf(exit.Usage, "Must supply a command")
	}
	return nil
}

// change returns the changes as an operation on a ticket.
func (w *ticketChanges) change(id string) ticket.Change {
	c := ticket.Change{ID: id, Remove: w.remove}
	if w.access != "" {
		c.Set = append(c.Set, "granted", strconv.FormatBool(w.access == "grant"))
	}
	if w.mode != "" {
		c.Set = append(c.Set, "standby", strconv.FormatBool(w.mode == "standby"))
	}
	for i, name := range w.names {
		c.Set = append(c.Set, name, w.values[i])
	}
	return c
}

// modifyTicket writes the attributes that the command line asks for.
func (c *invocation) modifyTicket(ctx context.Context) error {
	change := c.state.change(c.ticket)
	if !c.force && change.GrantsOrRevokes() {
		if change.Grants() {
			c.out.Complain("Another site may hold '%s', and this command does not check other sites. "+
				"Use --force to grant it anyway.", c.ticket)
		} else {
			c.warnOfLoss()
		}
		return exit.Errorf(exit.InsufficientPriv, "Ticket modification not allowed without --force")
	}
	return c.toolError("modify ticket", change.Apply(ctx, c.store, "crm_ticket", c.root))
}

// cleanup deletes the state of a ticket.
func (c *invocation) cleanup(ctx context.Context) error {
	err := ticket.Delete(ctx, c.store, "crm_ticket", c.root, c.ticket, c.force)
	if err == nil && len(ticket.Stored(c.root, c.ticket)) > 0 {
		c.out.Printf("Cleaned up %s\n", c.ticket)
	}
	return c.toolError("clean up ticket", err)
}

// toolError converts the error of an operation into Pacemaker's message and exit code.
func (c *invocation) toolError(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ticket.ErrNotFound):
		return exit.Errorf(exit.NoSuch, "No such ticket '%s'", c.ticket)
	case errors.Is(err, ticket.ErrGranted):
		c.warnOfLoss()
		return exit.Silent(exit.InsufficientPriv)
	case errors.Is(err, ticket.ErrContended):
		return exit.Errorf(exit.Old, "Could not %s: %w", what, err)
	}
	return cibsource.Failed("Could not "+what, err)
}

// warnOfLoss explains the consequences of losing a ticket.
func (c *invocation) warnOfLoss() {
	c.out.Complain("If this site loses '%[1]s', the cluster applies the loss-policy of each dependent resource: "+
		"it stops, demotes or freezes the resource, or fences its node.\n"+
		"crm_ticket --ticket %[1]s --constraints lists those resources; crm_ticket --ticket %[1]s --standby stops them in "+
		"an orderly way first.\n"+
		"Use --force to proceed anyway.", c.ticket)
}
