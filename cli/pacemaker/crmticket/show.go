// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmticket

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/ticket"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
)

// list shows the tickets and their status.
func (c *invocation) list(context.Context) error {
	states := ticket.States(c.root, c.ticket)
	if len(states) == 0 {
		if c.ticket != "" {
			return exit.Errorf(exit.NoSuch, "No such ticket '%s'", c.ticket)
		}
		return nil
	}
	list := document.New("tickets")
	for _, e := range states {
		c.out.Printf("%s\n", quote.Line(c.formatTicket(e)))
		list.AddChild(summary(e))
	}
	c.out.Add(list)
	return nil
}

// formatTicket describes a ticket in a line of text.
func (c *invocation) formatTicket(e *etree.Element) string {
	if c.verb == "raw" {
		return document.ID(e)
	}
	text := document.ID(e) + "\t" + status(e)
	if value.True(document.Get(e, "standby")) {
		text += " [standby]"
	}
	if c.verb != "details" {
		if at := formatTime(document.Get(e, "last-granted")); at != "" {
			text += ` last-granted="` + at + `"`
		}
		return text
	}
	var details []string
	for _, a := range e.Attr {
		v := a.Value
		switch a.Key {
		case "id":
			continue
		case "last-granted", "expires":
			if at := formatTime(v); at != "" {
				v = at
			}
		}
		details = append(details, a.Key+"="+v)
	}
	if len(details) > 0 {
		text += "\t(" + strings.Join(details, ", ") + ")"
	}
	return text
}

func status(e *etree.Element) string {
	if ticket.IsGranted(e) {
		return "granted"
	}
	return "revoked"
}

// formatTime formats a Unix time for display. It returns "" if s is not a valid time.
func formatTime(s string) string {
	n, ok := value.Int(s)
	if !ok || n < 0 {
		return ""
	}
	return time.Unix(n, 0).Format(time.ANSIC)
}

// summary returns an XML element that describes a ticket.
func summary(e *etree.Element) *etree.Element {
	out := document.New("ticket", "id", document.ID(e), "status", status(e),
		"standby", strconv.FormatBool(value.True(document.Get(e, "standby"))))
	if at := formatTime(document.Get(e, "last-granted")); at != "" {
		document.Set(out, "last-granted", at)
	}
	for _, a := range e.Attr {
		if _, has := document.Lookup(out, a.Key); !has && a.Key != "last-granted" && a.Key != "expires" {
			document.Set(out, a.Key, a.Value)
		}
	}
	return out
}

// query shows the state of tickets as it is in the CIB.
func (c *invocation) query(context.Context) error {
	states := ticket.Stored(c.root, c.ticket)
	if len(states) == 0 {
		return notFoundError("query ticket XML")
	}
	list := document.New("tickets")
	for _, e := range states {
		t := document.New("ticket")
		for _, a := range e.Attr {
			document.Set(t, a.Key, a.Value)
		}
		list.AddChild(t)
	}
	c.out.Add(list)
	shown := states[0]
	if c.ticket == "" {
		shown = shown.Parent()
	}
	c.out.Printf("State XML:\n\n%s", document.Format(shown))
	return nil
}

// showConstraints shows the constraints that depend on tickets.
func (c *invocation) showConstraints(context.Context) error {
	tickets, resources := document.New("tickets"), document.New("resources")
	var text strings.Builder
	for e := range document.Children(document.Section(c.root, "constraints"), "rsc_ticket") {
		id := document.Get(e, "ticket")
		if c.ticket != "" && c.ticket != id {
			continue
		}
		text.Write(document.Format(e))
		document.Add(document.Add(tickets, "ticket", "id", id), "constraints").AddChild(document.Clone(e))
		addResourceOnce(resources, document.Get(e, "rsc"))
		for ref := range document.All(e, "resource_ref") {
			addResourceOnce(resources, document.ID(ref))
		}
	}
	if text.Len() == 0 {
		return notFoundError("show ticket constraints")
	}
	c.out.Printf("Constraints XML:\n\n%s", text.String())
	c.out.Add(tickets, resources)
	return nil
}

// addResourceOnce adds a resource to the <resources> element of the XML output, unless the resource is already
// listed. The output schema requires <resources> to list every resource that appears in a constraint.
func addResourceOnce(resources *etree.Element, id string) {
	if id != "" && document.ChildWith(resources, "resource", "id", id) == nil {
		document.Add(resources, "resource", "id", id)
	}
}

// showAttribute shows one attribute of a ticket.
func (c *invocation) showAttribute(context.Context) error {
	v, has := c.fallback, c.hasFallback
	for _, e := range ticket.States(c.root, c.ticket) {
		if found, ok := document.Lookup(e, c.arg); ok && c.arg != "id" {
			v, has = found, true
		}
	}
	if !has {
		return exit.Silent(exit.NoSuch)
	}
	c.out.Printf("%s\n", v)
	list := document.New("tickets")
	document.Add(document.Add(list, "ticket", "id", c.ticket), "attribute", "name", c.arg, "value", v)
	c.out.Add(list)
	return nil
}
