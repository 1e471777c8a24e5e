// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd/calls"
)

// Access sums up the limits that access control lists set a user. The zero value has none.
type Access struct {
	Roles     []string
	ReadOnly  []string // sections of the CIB in which the user may write nothing
	Protected []string // nodes that the user may not fence
	Hides     bool     // something is hidden
	// Blind is set where placement depends on something hidden. Scheduling the user's
	// view would give wrong answers, and the right ones would disclose what is hidden.
	Blind bool
}

// AccessOf returns the limits of a user.
func AccessOf(root *etree.Element, u acl.User) Access {
	rules, bound := acl.Of(root, u)
	if !bound {
		return Access{}
	}
	a := Access{Roles: roles(root, u)}
	rights := rules.On(root)
	a.findHidden(rights, root, "")
	for _, name := range []string{"crm_config", "nodes", "resources", "constraints", "acls", "status"} {
		if !mayWrite(root, rights, a.Roles, name) {
			a.ReadOnly = append(a.ReadOnly, name)
		}
	}
	controller := calls.RightsOf(root, u)
	for n := range document.Children(document.Section(root, "status"), "node_state") {
		if name := document.Get(n, "uname"); rights.To(n) != acl.None && controller.ToFence(name) != nil {
			a.Protected = append(a.Protected, name)
		}
	}
	return a
}

// Writes reports whether the user may be able to write something in a section. The CIB
// daemon decides on each write.
func (a Access) Writes(section string) bool { return !slices.Contains(a.ReadOnly, section) }

func mayWrite(root *etree.Element, rights acl.Access, roles []string, section string) bool {
	for e := range document.All(document.Section(root, section), "") {
		if rights.To(e) == acl.Write {
			return true
		}
	}
	// A permission may be for an element that the write creates, such as a target-role.
	return section != "acls" && section != "status" && slices.ContainsFunc(roles, func(id string) bool {
		role := document.ChildWith(document.Section(root, "acls"), "acl_role", "id", id)
		return document.ChildWith(role, "acl_permission", "kind", "write") != nil
	})
}

func (a *Access) findHidden(rights acl.Access, e *etree.Element, above string) {
	path := above + "/" + e.Tag
	if rights.To(e) == acl.None {
		a.Hides = true
		a.Blind = a.Blind || !private(path) && !isSecret(e) && document.ID(e) != trial.SetID
		return
	}
	for c := range document.Children(e, "") {
		a.findHidden(rights, c, path)
	}
}

// private reports whether a path leads into a part that placement does not depend on.
func private(path string) bool {
	path = strings.TrimPrefix(path, "/cib/configuration/")
	return strings.HasPrefix(path, "acls") || strings.HasPrefix(path, "alerts") ||
		strings.HasPrefix(path, "resources") && strings.Contains(path, "/instance_attributes")
}

func roles(root *etree.Element, u acl.User) []string {
	var ids []string
	for e := range document.Children(document.Section(root, "acls"), "") {
		name := cmp.Or(document.Get(e, "name"), document.ID(e))
		if e.Tag == "acl_target" && name == u.Name || e.Tag == "acl_group" && slices.Contains(u.Groups, name) {
			for r := range document.Children(e, "role") {
				ids = append(ids, document.ID(r))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Hidden stands in the place of a secret.
const Hidden = "******"

// Mask replaces the values of secret parameters in a tree.
func Mask(e *etree.Element) {
	for nv := range document.All(e, "nvpair") {
		if isSecret(nv) && document.Get(nv, "value") != secret.Placeholder {
			document.Set(nv, "value", Hidden)
		}
	}
}

// isSecret goes by the name. The counters of a resource that is called token-server are no secrets.
func isSecret(e *etree.Element) bool {
	name := document.Get(e, "name")
	return secret.Named(name) && !strings.Contains(name, "#") && !strings.HasPrefix(name, "master-")
}

// Strip removes from a past document all that may be hidden from a user who is not
// [Access.Blind]. Today's rules cannot tell what was secret in a resource that is gone.
func Strip(root *etree.Element) {
	Mask(root)
	strip(root, "/cib")
}

func strip(e *etree.Element, path string) {
	for _, name := range []string{"op-digest", "op-restart-digest", "op-secure-digest"} {
		document.Unset(e, name)
	}
	for _, c := range e.ChildElements() {
		if below := path + "/" + c.Tag; private(below) {
			e.RemoveChild(c)
		} else {
			strip(c, below)
		}
	}
}
