// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/value"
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

// update returns a ticket_state element that contains only the attributes to be set.
func (w *ticketChanges) update(current *etree.Element, now time.Time) *etree.Element {
	e := document.New("ticket_state", "id", document.ID(current))
	if w.access != "" {
		document.Set(e, "granted", strconv.FormatBool(w.access == "grant"))
	}
	if w.mode != "" {
		document.Set(e, "standby", strconv.FormatBool(w.mode == "standby"))
	}
	for i, name := range w.names {
		document.Set(e, name, w.values[i])
	}
	if isGranted(e) && !isGranted(current) {
		document.Set(e, "last-granted", strconv.FormatInt(now.Unix(), 10))
	}
	return e
}

// needsForce reports whether the changes grant or revoke the ticket. Such changes require --force.
func (w *ticketChanges) needsForce() bool {
	return w.access != "" || slices.Contains(w.names, "granted") || slices.Contains(w.remove, "granted")
}

// grants reports whether the changes grant the ticket.
func (w *ticketChanges) grants() bool {
	i := slices.Index(w.names, "granted")
	return w.access == "grant" || i >= 0 && value.True(w.values[i])
}

// modifyTicket writes the attributes that the command line asks for.
func (c *invocation) modifyTicket(ctx context.Context) error {
	if !c.force && c.state.needsForce() {
		if c.state.grants() {
			c.out.Complain("Another site may hold '%s', and this command does not check other sites. "+
				"Use --force to grant it anyway.", c.ticket)
		} else {
			c.warnOfLoss()
		}
		return exit.Errorf(exit.InsufficientPriv, "Ticket modification not allowed without --force")
	}
	if len(c.state.remove) > 0 {
		return c.replaceTicket(ctx)
	}
	current := document.New("ticket_state", "id", c.ticket)
	if recorded := c.storedStates(); len(recorded) > 0 {
		current = recorded[0]
	}
	data := document.New("tickets")
	data.AddChild(c.state.update(current, time.Now()))
	return c.write(ctx, "modify ticket", cib.Request{Op: cib.OpModify, Data: document.Compact(data), CanCreate: true})
}

// replaceTries limits how often replaceTicket retries its write after a concurrent change.
const replaceTries = 20

// replaceTicket deletes attributes of a ticket. Attributes can be deleted only by replacing the whole ticket_state
// element. The write fails if another client has changed the element after replaceTicket read it. In that case,
// replaceTicket reads the element again and retries. Without this check, the write could undo a concurrent
// revocation of the ticket.
func (c *invocation) replaceTicket(ctx context.Context) error {
	for range replaceTries {
		recorded := c.storedStates()
		if len(recorded) == 0 {
			return exit.Errorf(exit.NoSuch, "No such ticket '%s'", c.ticket)
		}
		e := document.Clone(recorded[0])
		for _, name := range c.state.remove {
			document.Unset(e, name)
		}
		for _, a := range c.state.update(recorded[0], time.Now()).Attr {
			document.Set(e, a.Key, a.Value)
		}
		err := c.write(ctx, "modify ticket", cib.Request{Op: cib.OpReplace, XPath: exactPath(recorded[0]), Data: document.Compact(e)})
		if exit.Of(err) != exit.NoSuch {
			return err
		}
		if c.root, err = cibsource.Read(ctx, c.store); err != nil {
			return cibsource.Failed("Could not get local CIB", err)
		}
	}
	return exit.Errorf(exit.Old, "Could not modify ticket: another client keeps changing it; try again")
}

// exactPath returns an XPath expression that matches a ticket_state element only if it has exactly the
// attributes and values of the given element.
func exactPath(ticket *etree.Element) string {
	var path strings.Builder
	fmt.Fprintf(&path, "/cib/status/tickets/ticket_state[count(@*)=%d]", len(ticket.Attr))
	for _, a := range ticket.Attr {
		fmt.Fprintf(&path, "[@%s=%s]", a.FullKey(), xpath.Literal(a.Value))
	}
	return path.String()
}

// warnOfLoss explains the consequences of losing a ticket.
func (c *invocation) warnOfLoss() {
	c.out.Complain("If this site loses '%[1]s', the cluster applies the loss-policy of each dependent resource: "+
		"it stops, demotes or freezes the resource, or fences its node.\n"+
		"crm_ticket --ticket %[1]s --constraints lists those resources; crm_ticket --ticket %[1]s --standby stops them in "+
		"an orderly way first.\n"+
		"Use --force to proceed anyway.", c.ticket)
}

// cleanup deletes the state of a ticket.
func (c *invocation) cleanup(ctx context.Context) error {
	states := c.ticketStates()
	switch {
	case len(states) == 0 && !c.force:
		return exit.Errorf(exit.NoSuch, "No such ticket '%s'", c.ticket)
	case len(states) > 0 && isGranted(states[0]) && !c.force:
		c.warnOfLoss()
		return exit.Silent(exit.InsufficientPriv)
	}
	// Send the delete request even if this node's copy of the CIB has no state for the ticket. The local copy
	// might be outdated.
	path := "/cib/status/tickets/ticket_state[@id=" + xpath.Literal(c.ticket) + "]"
	if !c.force {
		// Delete the ticket's state only if its "granted" attribute still has the value that was read. Another client
		// might have just granted the ticket.
		path += "[string(@granted)=" + xpath.Literal(document.Get(states[0], "granted")) + "]"
	}
	if err := c.write(ctx, "clean up ticket", cib.Request{Op: cib.OpDelete, XPath: path}); err != nil {
		return err
	}
	if len(c.storedStates()) > 0 {
		c.out.Printf("Cleaned up %s\n", c.ticket)
	}
	return nil
}

func (c *invocation) write(ctx context.Context, what string, req cib.Request) error {
	req.Section, req.Client = "status", "crm_ticket"
	if _, err := c.store.Do(ctx, req); err != nil {
		return cibsource.Failed("Could not "+what, err)
	}
	return nil
}
