// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
)

// A Rights value describes what a user may do through the controller's API, according to the ACLs. To make an API call,
// the user needs write permission on every CIB element that would be changed, and on all descendants of those elements.
// The zero value allows everything.
type Rights struct {
	root       *etree.Element
	access     acl.Access
	restricted bool
}

// RightsOf returns a user's rights according to a CIB. root is nil if the CIB is not known yet. The result is valid
// until the CIB changes.
func RightsOf(root *etree.Element, u acl.User) Rights {
	if u.Privileged() {
		return Rights{}
	}
	if root == nil {
		return Rights{restricted: true}
	}
	rules, bound := acl.Of(root, u)
	if !bound {
		return Rights{}
	}
	return Rights{root: root, access: rules.On(root), restricted: true}
}

// ToFence returns an error unless the user may fence a node, confirm its fencing or clear its fencing history.
// These calls require write permission on the node's state. The names "" and "*" mean all nodes.
func (r Rights) ToFence(node string) error {
	if node == "" || node == "*" {
		return r.checkWrite("change the state of all nodes", r.nodeStates(""))
	}
	return r.checkWrite("change the state of node "+node, r.nodeStates(node))
}

// ToRemove returns an error unless the user may remove a node from the cluster.
func (r Rights) ToRemove(node string) error {
	entries := r.nodeStates(node)
	for e := range document.Children(document.Section(r.root, "nodes"), "node") {
		if strings.EqualFold(document.Get(e, "uname"), node) {
			entries = append(entries, e)
		}
	}
	return r.checkWrite("remove node "+node, entries)
}

// ToFail returns an error unless the user may inject a resource failure. As in Pacemaker, no ACL grants this.
func (r Rights) ToFail() error {
	if !r.restricted {
		return nil
	}
	return fmt.Errorf("%w to report a resource failure: only root and user %s are allowed to do that", crmd.ErrDenied, acl.Daemons)
}

// ToCleanup returns an error unless the user may clear a resource's history and failures.
//
// In two cases, the user needs write permission on a node's whole node_state element. The first case is a cleanup
// of all resources. The second case is a node that has no history for the resource. Such a node is still affected,
// because the cleanup causes a probe there.
func (r Rights) ToCleanup(req crmd.CleanupRequest) error {
	if !r.restricted {
		return nil
	}
	names, err := primitiveIDs(r.root, req.Resource)
	if err != nil {
		return err
	}
	var entries []*etree.Element
	for _, state := range r.nodeStates(req.Node) {
		for _, name := range names {
			found := historyOf(state, name)
			if len(found) == 0 {
				found = []*etree.Element{state}
			}
			entries = append(entries, found...)
		}
		entries = append(entries, failureAttrs(state, names, req)...)
	}
	return r.checkWrite("clean up "+cmp.Or(req.Resource, "all resources"), entries)
}

// nodeStates returns the node_state elements of a node, or of all nodes if node is "".
func (r Rights) nodeStates(node string) []*etree.Element {
	var list []*etree.Element
	for e := range document.Children(document.Section(r.root, "status"), "node_state") {
		if node == "" || strings.EqualFold(document.Get(e, "uname"), node) {
			list = append(list, e)
		}
	}
	return list
}

// historyOf returns the operation history of a primitive from a node_state element.
func historyOf(state *etree.Element, name string) []*etree.Element {
	var list []*etree.Element
	for e := range document.All(document.Child(state, "lrm"), "lrm_resource") {
		if base, _, _ := strings.Cut(document.ID(e), ":"); base == name {
			list = append(list, e)
		}
	}
	return list
}

// failureAttrs returns the failure attributes that a cleanup would delete.
func failureAttrs(state *etree.Element, names []string, req crmd.CleanupRequest) []*etree.Element {
	updates := failureUpdates("", names, req)
	var list []*etree.Element
	for nv := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		name := document.Get(nv, "name")
		for _, up := range updates {
			if matches, err := regexp.MatchString(up.Name, name); up.Name == name || up.Pattern && err == nil && matches {
				list = append(list, nv)
				break
			}
		}
	}
	return list
}

// checkWrite returns an error unless the user may write the given elements and all their
// descendants. If no elements are given, it requires write permission on the whole CIB.
func (r Rights) checkWrite(what string, entries []*etree.Element) error {
	if !r.restricted {
		return nil
	}
	if r.root == nil {
		return fmt.Errorf("%w: cannot check permissions, because the controller has not read the CIB yet", crmd.ErrNoDC)
	}
	if len(entries) == 0 {
		entries = []*etree.Element{r.root}
	}
	for _, entry := range entries {
		for e := range document.All(entry, "") {
			if r.access.To(e) != acl.Write {
				return fmt.Errorf("%w to %s", crmd.ErrDenied, what)
			}
		}
	}
	return nil
}

// Devices returns the fence devices that the user may read.
func (r Rights) Devices(ids []string) []string {
	return slices.DeleteFunc(ids, func(id string) bool { return !r.canRead("resources", "primitive", "id", id) })
}

// History filters the fencing history for the user. It returns an operation only if the user is allowed to read the
// operation's target node. If the user is not allowed to read the fence device of an operation, History omits the
// device and the failure reason from that operation.
func (r Rights) History(events []crmd.FenceEvent) []crmd.FenceEvent {
	if !r.restricted {
		return events
	}
	var list []crmd.FenceEvent
	for _, e := range events {
		if !r.canRead("nodes", "node", "uname", e.Target) && !r.canRead("status", "node_state", "uname", e.Target) {
			continue
		}
		if e.Device != "" && !r.canRead("resources", "primitive", "id", e.Device) {
			e.Device, e.Reason = "", ""
		}
		list = append(list, e)
	}
	return list
}

// canRead reports whether the user may read an element of a CIB section. If the element no
// longer exists, the user's permission on the whole section applies.
func (r Rights) canRead(section, tag, attr, value string) bool {
	if !r.restricted {
		return true
	}
	in := document.Section(r.root, section)
	for e := range document.All(in, tag) {
		if strings.EqualFold(document.Get(e, attr), value) {
			return r.access.To(e) != acl.None
		}
	}
	return r.access.To(in) != acl.None
}
