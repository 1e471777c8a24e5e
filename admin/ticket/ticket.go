// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ticket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/xpath"
	"github.com/quorate/quorate/internal/value"
)

// These are the reasons for which an operation is refused.
var (
	ErrNotFound  = errors.New("no such ticket")
	ErrGranted   = errors.New("the ticket is granted")
	ErrContended = errors.New("another client keeps changing it; try again")
)

// replaceTries limits how often [Change.Apply] repeats its write after a concurrent change.
const replaceTries = 20

// States returns the ticket_state elements, sorted by ID. If only is not empty, it returns only that ticket's element.
// A ticket that appears only in constraints gets an element with just an ID.
func States(root *etree.Element, only string) []*etree.Element {
	var all []*etree.Element
	add := func(id string, e *etree.Element) {
		known := slices.ContainsFunc(all, func(e *etree.Element) bool { return document.ID(e) == id })
		if id != "" && !known && (only == "" || only == id) {
			all = append(all, e)
		}
	}
	for e := range document.Children(document.At(root, "status", "tickets"), "ticket_state") {
		add(document.ID(e), e)
	}
	for e := range document.Children(document.Section(root, "constraints"), "rsc_ticket") {
		id := document.Get(e, "ticket")
		add(id, document.New("ticket_state", "id", id))
	}
	slices.SortFunc(all, func(a, b *etree.Element) int { return strings.Compare(document.ID(a), document.ID(b)) })
	return all
}

// Stored is like [States], but returns only the elements that exist in the CIB.
func Stored(root *etree.Element, only string) []*etree.Element {
	return slices.DeleteFunc(States(root, only), func(e *etree.Element) bool { return e.Parent() == nil })
}

// IsGranted reports whether a ticket_state element grants its ticket to this site.
func IsGranted(e *etree.Element) bool { return value.True(document.Get(e, "granted")) }

// A Change changes the state of a ticket.
type Change struct {
	ID     string
	Set    []string // alternating names and values of attributes, such as "granted" and "true"
	Remove []string // the names of the attributes to delete
}

// Grants reports whether the change grants the ticket.
func (c Change) Grants() bool { return IsGranted(c.update(nil, time.Time{})) }

// GrantsOrRevokes reports whether the change may affect which site holds the ticket.
func (c Change) GrantsOrRevokes() bool {
	_, sets := document.Lookup(c.update(nil, time.Time{}), "granted")
	return sets || slices.Contains(c.Remove, "granted")
}

// update returns a ticket_state element that contains only the attributes to be set.
func (c Change) update(current *etree.Element, now time.Time) *etree.Element {
	e := document.New("ticket_state", "id", c.ID)
	for pair := range slices.Chunk(c.Set, 2) {
		document.Set(e, pair[0], pair[1])
	}
	if IsGranted(e) && !IsGranted(current) {
		document.Set(e, "last-granted", strconv.FormatInt(now.Unix(), 10))
	}
	return e
}

// Request returns the write that sets the attributes. It ignores Remove. The ticket's current state may be nil.
func (c Change) Request(current *etree.Element, now time.Time) cib.Request {
	data := document.New("tickets")
	data.AddChild(c.update(current, now))
	return cib.Request{Op: cib.OpModify, Section: "status", Data: document.Compact(data), CanCreate: true}
}

// Apply writes the change. The caller has read root from the store.
//
// Attributes can be deleted only by replacing the whole ticket_state element. That write fails if another client has
// changed the element, and Apply then reads the element again. It could otherwise undo a concurrent revocation.
func (c Change) Apply(ctx context.Context, store cib.Store, client string, root *etree.Element) error {
	if len(c.Remove) == 0 {
		return write(ctx, store, client, c.Request(stored(root, c.ID), time.Now()))
	}
	for range replaceTries {
		current := stored(root, c.ID)
		if current == nil {
			return ErrNotFound
		}
		e := document.Clone(current)
		for _, name := range c.Remove {
			document.Unset(e, name)
		}
		for _, a := range c.update(current, time.Now()).Attr {
			document.Set(e, a.Key, a.Value)
		}
		err := write(ctx, store, client, cib.Request{Op: cib.OpReplace, XPath: exactPath(current), Data: document.Compact(e)})
		if refusal, ok := errors.AsType[*cib.Error](err); !ok || refusal.Code != cib.CodeNoSuch {
			return err
		}
		if root, err = cibio.Read(ctx, store); err != nil {
			return err
		}
	}
	return ErrContended
}

func stored(root *etree.Element, id string) *etree.Element {
	return document.ChildWith(document.At(root, "status", "tickets"), "ticket_state", "id", id)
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

// Delete deletes the state of a ticket. Unless it is forced, it refuses a ticket that is unknown or granted, so the
// caller must have called [cibio.Sync] before it read root.
func Delete(ctx context.Context, store cib.Store, client string, root *etree.Element, id string, force bool) error {
	path := "/cib/status/tickets/ticket_state[@id=" + xpath.Literal(id) + "]"
	switch states := States(root, id); {
	case force:
	case len(states) == 0:
		return ErrNotFound
	case IsGranted(states[0]):
		return ErrGranted
	default: // Another client might have just granted the ticket.
		path += "[string(@granted)=" + xpath.Literal(document.Get(states[0], "granted")) + "]"
	}
	// Send the request even if root has no state for the ticket, because root might be outdated.
	return write(ctx, store, client, cib.Request{Op: cib.OpDelete, XPath: path})
}

func write(ctx context.Context, store cib.Store, client string, req cib.Request) error {
	req.Section, req.Client = "status", client
	_, err := store.Do(ctx, req)
	return err
}
