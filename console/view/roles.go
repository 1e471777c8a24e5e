// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
)

// A Grant is one entry of the ACLs. It is either a role with its permissions, or a user or
// group with its roles.
type Grant struct {
	ID, Kind string
	Has      []string
}

// Grants lists the roles, users and groups in the ACLs.
func (p *Picture) Grants() []Grant {
	var list []Grant
	for e := range document.Children(document.Section(Configuration(p.Root), "acls"), "") {
		g := Grant{ID: document.ID(e), Kind: cmp.Or(map[string]string{"acl_role": "role", "acl_group": "group"}[e.Tag], "user")}
		for c := range document.Children(e, "") {
			what := cmp.Or(document.Get(c, "xpath"), document.Get(c, "reference"), document.Get(c, "object-type"), document.ID(c))
			g.Has = append(g.Has, cmp.Or(document.Get(c, "kind"), c.Tag)+" "+what)
		}
		list = append(list, g)
	}
	return list
}

// A Right describes a user's access to one part of the CIB. The field Part names the part, and the field May says
// what the user is allowed to do with it.
type Right struct{ Part, May string }

// Rights lists what a user may do with each part of the CIB, assuming that ACLs are enabled.
func (p *Picture) Rights(u acl.User) []Right {
	if u.Privileged() {
		return []Right{{"everything", "read and change (ACLs do not apply)"}}
	}
	access := acl.List(p.Root, u).On(p.Root)
	var list []Right
	for _, name := range []string{"crm_config", "nodes", "constraints", "acls", "status"} {
		list = append(list, Right{cmp.Or(sectionWords[name], name), describeAccess(access, document.Section(p.Root, name))})
	}
	for e := range document.Children(document.Section(p.Root, "resources"), "") {
		list = append(list, Right{e.Tag + " " + document.ID(e), describeAccess(access, e)})
	}
	return list
}

func describeAccess(access acl.Access, part *etree.Element) string {
	least, most := acl.Write, acl.None
	for e := range document.All(part, "") {
		least, most = min(least, access.To(e)), max(most, access.To(e))
	}
	switch {
	case most == acl.None:
		return "nothing"
	case least == acl.Write:
		return "read and change"
	case most == acl.Write:
		return "change some parts"
	case least == acl.Read:
		return "read"
	}
	return "read some parts"
}
