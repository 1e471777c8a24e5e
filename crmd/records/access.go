// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package records

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd/calls"
	"github.com/quorate/quorate/internal/sensitive"
)

// Access summarizes the restrictions that the ACLs place on a user. The zero value means no restrictions.
type Access struct {
	Roles     []string
	ReadOnly  []string // the CIB sections in which the user cannot write anything
	Protected []string // the nodes that the user is not allowed to fence
	Hides     bool     // some part of the CIB is hidden from the user
	// The Blind field is set if the ACLs hide a part of the CIB that affects resource placement. Scheduler results
	// cannot be shown to such a user. Results that are computed without the hidden part would be wrong, and
	// results that are computed from the whole CIB would reveal the hidden part.
	Blind bool
}

// AccessOf returns a user's restrictions.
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

// Writes reports whether the user might be allowed to write something in a section. The CIB daemon makes the final
// decision on each write.
func (a Access) Writes(section string) bool { return !slices.Contains(a.ReadOnly, section) }

func mayWrite(root *etree.Element, rights acl.Access, roles []string, section string) bool {
	for e := range document.All(document.Section(root, section), "") {
		if rights.To(e) == acl.Write {
			return true
		}
	}
	// A write permission may apply to an element that does not exist yet, such as a target-role attribute.
	return section != "acls" && section != "status" && slices.ContainsFunc(roles, func(id string) bool {
		role := document.ChildWith(document.Section(root, "acls"), "acl_role", "id", id)
		return document.ChildWith(role, "acl_permission", "kind", "write") != nil
	})
}

func (a *Access) findHidden(rights acl.Access, e *etree.Element, above string) {
	path := above + "/" + e.Tag
	if rights.To(e) == acl.None {
		a.Hides = true
		a.Blind = a.Blind || !isIrrelevantToPlacement(path) && !isSecret(e) && document.ID(e) != trial.SetID
		return
	}
	for c := range document.Children(e, "") {
		a.findHidden(rights, c, path)
	}
}

// isIrrelevantToPlacement reports whether a path is in a part of the CIB that does not affect
// resource placement.
func isIrrelevantToPlacement(path string) bool {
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

// Hidden is the placeholder that is shown instead of a secret.
const Hidden = sensitive.Mask

// Mask replaces the values of all secret parameters in e and its descendants with [Hidden].
func Mask(e *etree.Element) {
	for nv := range document.All(e, "nvpair") {
		if value := document.Get(nv, "value"); value != "" && isSecret(nv) {
			document.Set(nv, "value", sensitive.Masked(value))
		}
	}
}

// isSecret reports whether the name of an nvpair suggests a secret. Fail counts and
// promotion scores are never secret, even if they are named after a resource such as
// token-server.
func isSecret(e *etree.Element) bool {
	name := document.Get(e, "name")
	if set := e.Parent(); set != nil && set.Parent() != nil && (strings.Contains(name, "#") || strings.HasPrefix(name, "master-")) {
		if owner := set.Parent().Tag; owner == "node" || owner == "transient_attributes" {
			return false
		}
	}
	return sensitive.Named(name)
}

// Strip prepares a saved CIB for a user who is restricted by ACLs. It masks secrets and removes every part that
// does not affect resource placement, because any such part might be hidden from the user.
//
// Applying the current ACLs instead would not be enough. The saved CIB can contain resources that were deleted
// later, and the current ACLs have no rules for those resources.
func Strip(root *etree.Element) {
	Mask(root)
	strip(root, "/cib")
}

func strip(e *etree.Element, path string) {
	for _, name := range []string{"op-digest", "op-restart-digest", "op-secure-digest"} {
		document.Unset(e, name)
	}
	for _, c := range e.ChildElements() {
		if below := path + "/" + c.Tag; isIrrelevantToPlacement(below) {
			e.RemoveChild(c)
		} else {
			strip(c, below)
		}
	}
}
