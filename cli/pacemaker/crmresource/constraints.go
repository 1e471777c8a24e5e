// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// showConstraints shows a resource's location constraints and the resources that it is colocated with.
// With --recursive it follows colocations transitively.
func (k *invocation) showConstraints() error {
	r := k.r
	if !k.o.force {
		r = r.Top(false) // constraints apply to the whole group or clone
	}
	l := relationLister{
		k:         k,
		rel:       sched.ReadRelations(k.c),
		xml:       document.New("constraints"),
		recursive: k.o.recursive || k.o.verb == "stack",
	}
	l.listLocations(r, 0)
	l.listColocations(r, 0, true, map[*status.Resource]bool{})
	l.listColocations(r, 0, false, map[*status.Resource]bool{})
	if k.o.as == "xml" {
		k.body = []*etree.Element{l.xml}
	}
	return nil
}

// A relationLister lists constraints as nested text, or as a flat list of XML elements.
type relationLister struct {
	k         *invocation
	rel       sched.Relations
	xml       *etree.Element
	recursive bool
}

// printHeader prints the heading of a list. The heading of a nested list is printed as an item of
// the enclosing list.
func (l *relationLister) printHeader(depth int, text string) {
	if depth == 0 {
		l.text("%s:\n", text)
		return
	}
	l.item(depth, text+":")
}

func (l *relationLister) item(depth int, text string) {
	l.text("%s* %s\n", strings.Repeat("  ", depth), text)
}

func (l *relationLister) text(format string, args ...any) {
	if l.k.o.as != "xml" {
		l.k.io.Printf(format, args...)
	}
}

func (l *relationLister) listLocations(r *status.Resource, depth int) {
	for i, loc := range l.rel.Locations(r) {
		if i == 0 {
			l.printHeader(depth, "Locations")
		}
		l.item(depth+1, fmt.Sprintf("Node %s (score=%s, id=%s, rsc=%s)", loc.Node.Name, loc.Score, loc.ID, r.ID))
		document.Add(l.xml, "rsc_location", "node", loc.Node.Name, "rsc", r.ID, "id", loc.ID, "score", loc.Score.String())
	}
}

// listColocations lists the resources that are colocated with r. If the argument dependents is true, it lists the
// resources that depend on r. Otherwise it lists the resources that r depends on. To avoid loops, it does not
// follow the colocations of a resource that it has already visited.
func (l *relationLister) listColocations(r *status.Resource, depth int, dependents bool, seen map[*status.Resource]bool) {
	if seen[r] {
		return
	}
	seen[r] = true
	list, title, role := l.rel.With(r), "Resources "+r.ID+" is colocated with", "with"
	if dependents {
		list, title, role = l.rel.Dependents(r), "Resources colocated with "+r.ID, "needs"
	}
	for i, c := range list {
		other := c.Primary
		if dependents {
			other = c.Dependent
		}
		if i == 0 {
			l.printHeader(depth, title)
		}
		l.xml.AddChild(colocationXML(c))
		if seen[other] {
			l.item(depth+1, fmt.Sprintf("%s (id=%s - loop)", other.ID, c.ID))
			continue
		}
		wanted := ""
		if c.PrimaryRole > status.RoleStarted {
			wanted = fmt.Sprintf("%s role=%s, ", role, c.PrimaryRole)
		}
		l.item(depth+1, fmt.Sprintf("%s (score=%s, %sid=%s)", other.ID, c.Score, wanted, c.ID))
		l.listLocations(other, depth+2)
		if l.recursive {
			l.listColocations(other, depth+2, dependents, seen)
		}
	}
}

func colocationXML(c sched.Colocation) *etree.Element {
	e := document.New("rsc_colocation", "id", c.ID, "rsc", c.Dependent.ID, "with-rsc", c.Primary.ID,
		"score", c.Score.String(), "node-attribute", c.NodeAttribute)
	if c.DependentRole != status.RoleUnknown {
		document.Set(e, "rsc-role", c.DependentRole.String())
	}
	if c.PrimaryRole != status.RoleUnknown {
		document.Set(e, "with-rsc-role", c.PrimaryRole.String())
	}
	return e
}
