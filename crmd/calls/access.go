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

// Rights are what access control lists let a user ask of the controller. What a call
// changes in the CIB must be his to write, with all that is in it. The zero value may
// do everything.
type Rights struct {
	root   *etree.Element
	access acl.Access
	bound  bool
}

// RightsOf returns the rights of a user by a document, nil being one that is not known
// yet. They hold until the document changes.
func RightsOf(root *etree.Element, u acl.User) Rights {
	if u.Privileged() {
		return Rights{}
	}
	if root == nil {
		return Rights{bound: true}
	}
	rules, bound := acl.Of(root, u)
	if !bound {
		return Rights{}
	}
	return Rights{root: root, access: rules.On(root), bound: true}
}

// ToFence decides on fencing a node, on confirming that and on forgetting it: that
// changes the node's state. "" and "*" are all nodes.
func (r Rights) ToFence(node string) error {
	if node == "" || node == "*" {
		return r.toWrite("change the state of all nodes", r.states(""))
	}
	return r.toWrite("change the state of node "+node, r.states(node))
}

// ToRemove decides on forgetting a node.
func (r Rights) ToRemove(node string) error {
	entries := r.states(node)
	for e := range document.Children(document.Section(r.root, "nodes"), "node") {
		if strings.EqualFold(document.Get(e, "uname"), node) {
			entries = append(entries, e)
		}
	}
	return r.toWrite("remove node "+node, entries)
}

// ToFail decides on made-up failures. As in Pacemaker, no list allows them.
func (r Rights) ToFail() error {
	if !r.bound {
		return nil
	}
	return fmt.Errorf("%w to report a failure of a resource: that is for root and user %s", crmd.ErrDenied, acl.Daemons)
}

// ToCleanup decides on forgetting a resource's history and failures. A resource that
// has none on a node is probed there all the same, which is for who may write the state
// of the node. So is the clean-up of all resources.
func (r Rights) ToCleanup(req crmd.CleanupRequest) error {
	if !r.bound {
		return nil
	}
	names, err := primitives(r.root, req.Resource)
	if err != nil {
		return err
	}
	var entries []*etree.Element
	for _, state := range r.states(req.Node) {
		for _, name := range names {
			found := historyOf(state, name)
			if len(found) == 0 {
				found = []*etree.Element{state}
			}
			entries = append(entries, found...)
		}
		entries = append(entries, failures(state, names, req)...)
	}
	return r.toWrite("clean up "+cmp.Or(req.Resource, "all resources"), entries)
}

// states lists what the status section has of a node, "" being all.
func (r Rights) states(node string) []*etree.Element {
	var list []*etree.Element
	for e := range document.Children(document.Section(r.root, "status"), "node_state") {
		if node == "" || strings.EqualFold(document.Get(e, "uname"), node) {
			list = append(list, e)
		}
	}
	return list
}

// historyOf lists what a node's state has of the operations of a primitive.
func historyOf(state *etree.Element, name string) []*etree.Element {
	var list []*etree.Element
	for e := range document.All(document.Child(state, "lrm"), "lrm_resource") {
		if base, _, _ := strings.Cut(document.ID(e), ":"); base == name {
			list = append(list, e)
		}
	}
	return list
}

// failures lists the attributes that a clean-up deletes.
func failures(state *etree.Element, names []string, req crmd.CleanupRequest) []*etree.Element {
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

// toWrite decides on a change of some elements, with all that is in them. Where the
// document has none, the change is for who may write all of it.
func (r Rights) toWrite(what string, entries []*etree.Element) error {
	if !r.bound {
		return nil
	}
	if r.root == nil {
		return fmt.Errorf("%w: the CIB is not known yet", crmd.ErrNoDC)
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
	return slices.DeleteFunc(ids, func(id string) bool { return !r.reads("resources", "primitive", "id", id) })
}

// History returns the fencing operations on the nodes that the user may read. The
// device and its reason stay out where he may not read the device.
func (r Rights) History(events []crmd.FenceEvent) []crmd.FenceEvent {
	if !r.bound {
		return events
	}
	var list []crmd.FenceEvent
	for _, e := range events {
		if !r.reads("nodes", "node", "uname", e.Target) && !r.reads("status", "node_state", "uname", e.Target) {
			continue
		}
		if e.Device != "" && !r.reads("resources", "primitive", "id", e.Device) {
			e.Device, e.Reason = "", ""
		}
		list = append(list, e)
	}
	return list
}

// reads reports whether the user may read an element of a section. What is not there
// any more is held to the right to the section.
func (r Rights) reads(section, tag, attr, value string) bool {
	if !r.bound {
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
