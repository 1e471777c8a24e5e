// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/pengine/status"
)

// An EditKind identifies what an [Edit] does, such as setting an option or banning a resource.
type EditKind string

// The types of edit. Each comment lists the fields of Edit that the type uses.
const (
	RemoveConstraint EditKind = "remove-constraint"  // ID
	SetScore         EditKind = "set-score"          // ID, Name (the XML element name), Value
	SetMeta          EditKind = "set-meta"           // Resource, Name, Value
	SetOption        EditKind = "set-option"         // Name, Value
	SetNodeAttr      EditKind = "set-node-attribute" // Node, Name, Value (empty to delete), Lifetime
	SetCapacity      EditKind = "set-capacity"       // Node, Name, Value
	CleanUp          EditKind = "clean-up"           // Resource, Node (empty for all nodes): clear failures
	Forget           EditKind = "forget"             // Resource, Node: delete the operation history
	BringUp          EditKind = "bring-up"           // Node: the node joins as a healthy member
	GrantTicket      EditKind = "grant-ticket"       // ID
	RegainQuorum     EditKind = "regain-quorum"      //
	Prefer           EditKind = "prefer"             // Resource, Node: add a location score of INFINITY
	Ban              EditKind = "ban"                // Resource, Node: add a location score of -INFINITY
	// An Allow edit lets a resource run on a node by adding a location constraint with a score of 0. It uses the
	// fields Resource and Node, and takes the constraint's resource-discovery setting from the field Value.
	Allow EditKind = "allow"
)

// An Edit is a single change to the configuration or the state of the cluster.
type Edit struct {
	Kind                            EditKind
	ID, Resource, Node, Name, Value string
	// Lifetime is "reboot" for a transient attribute and empty for a permanent one.
	Lifetime string
}

// editTable holds one function for each type of edit. The function applies the edit and reports whether it changed the
// CIB.
var editTable = map[EditKind]func(Edit, *etree.Element) bool{
	RemoveConstraint: Edit.removeConstraint,
	SetScore:         Edit.setScore,
	SetMeta:          Edit.setMeta,
	SetOption:        Edit.setOption,
	SetNodeAttr:      Edit.setNodeAttr,
	SetCapacity:      Edit.setCapacity,
	CleanUp:          Edit.cleanUp,
	Forget:           Edit.forget,
	BringUp:          Edit.bringUp,
	GrantTicket:      Edit.grantTicket,
	RegainQuorum:     func(_ Edit, cib *etree.Element) bool { document.Set(cib, "have-quorum", "1"); return true },
	Prefer: func(e Edit, cib *etree.Element) bool {
		return e.addLocation(cib, location.PreferID(e.Resource), "INFINITY")
	},
	Ban: func(e Edit, cib *etree.Element) bool {
		return e.addLocation(cib, location.BanID(e.Resource, e.Node), "-INFINITY")
	},
	Allow: func(e Edit, cib *etree.Element) bool {
		return e.addLocation(cib, "allow-"+e.Resource+"-on-"+e.Node, "0")
	},
}

// Apply applies the edit to a CIB. It returns false if there was nothing to change.
func (e Edit) Apply(cib *etree.Element) bool {
	do := editTable[e.Kind]
	return do != nil && do(e, cib)
}

// constraintOf returns the constraint that contains an element such as a rule or a resource set.
func constraintOf(e *etree.Element) *etree.Element {
	for e != nil && e.Parent() != nil && e.Parent().Tag != "constraints" {
		e = e.Parent()
	}
	if e == nil || e.Parent() == nil {
		return nil
	}
	return e
}

func (e Edit) removeConstraint(cib *etree.Element) bool {
	list := document.At(cib, "configuration", "constraints")
	if c := constraintOf(document.ByID(list, "", e.ID)); c != nil {
		list.RemoveChild(c)
		return true
	}
	return false
}

func (e Edit) setScore(cib *etree.Element) bool {
	c := document.ByID(document.At(cib, "configuration", "constraints"), "", e.ID)
	if c == nil {
		return false
	}
	document.Set(c, "score", e.Value)
	return true
}

// setPair sets an nvpair under the parent element, and reports whether anything changed. The argument "tag" selects the
// type of attribute block, such as "meta_attributes". setPair first removes the existing nvpairs of that name from all
// blocks of that type. If the value is not empty, it then adds a new nvpair. The nvpair goes into the first suitable
// block. A block is suitable if it has no rule and is not overridden by another block.
func setPair(parent *etree.Element, tag, name, value string) bool {
	if parent == nil {
		return false
	}
	changed := false
	for b := range document.Children(parent, tag) {
		for p := document.ChildWith(b, "nvpair", "name", name); p != nil; p = document.ChildWith(b, "nvpair", "name", name) {
			b.RemoveChild(p)
			changed = true
		}
	}
	if value == "" {
		return changed
	}
	root := parent
	for root.Tag != "cib" && root.Parent() != nil {
		root = root.Parent()
	}
	order := rule.PrecedenceOf(root, parent, tag)
	var block *etree.Element
	for b := range document.Children(parent, tag) {
		if document.Child(b, "rule") == nil && document.Get(b, "id-ref") == "" && order.Prevails(b, name) {
			block = b
			break
		}
	}
	if block == nil {
		id := document.ID(parent) + "-" + tag
		if document.ChildWith(parent, tag, "id", id) != nil {
			id += "-" + name
		}
		block = order.NewSet(tag, name, "id", id)
		parent.AddChild(block)
	}
	document.Add(block, "nvpair", "id", document.ID(block)+"-"+name, "name", name, "value", value)
	return true
}

func (e Edit) setMeta(cib *etree.Element) bool {
	list := document.At(cib, "configuration", "resources")
	for r := range document.All(list, "") {
		if document.ID(r) == e.Resource &&
			(r.Tag == "primitive" || r.Tag == "group" || r.Tag == "clone" || r.Tag == "master" || r.Tag == "bundle") {
			return setPair(r, "meta_attributes", e.Name, e.Value)
		}
	}
	return false
}

func (e Edit) setOption(cib *etree.Element) bool {
	config := document.At(cib, "configuration", "crm_config")
	if config == nil {
		return false
	}
	if document.Child(config, "cluster_property_set") == nil {
		document.Add(config, "cluster_property_set", "id", "cib-bootstrap-options")
	}
	for old, name := range oldOptions {
		if name == e.Name {
			setPair(config, "cluster_property_set", old, "")
		}
	}
	return setPair(config, "cluster_property_set", e.Name, e.Value)
}

// oldOptions maps deprecated option names to current ones. When an edit sets an option, it removes any value under the
// deprecated name, so that the two values cannot conflict.
var oldOptions = map[string]string{
	"stonith-enabled":       "fencing-enabled",
	"stop-orphan-resources": "stop-removed-resources",
}

func nodeElement(cib *etree.Element, name string) *etree.Element {
	for n := range document.Children(document.At(cib, "configuration", "nodes"), "node") {
		if strings.EqualFold(document.Get(n, "uname"), name) {
			return n
		}
	}
	return nil
}

// nodeState returns the node_state element of the named node, matching by name or by node ID.
func nodeState(cib *etree.Element, name string) *etree.Element {
	id := name
	if n := nodeElement(cib, name); n != nil {
		id = document.ID(n)
	}
	for st := range document.Children(document.Child(cib, "status"), "node_state") {
		if strings.EqualFold(document.Get(st, "uname"), name) || document.ID(st) == id {
			return st
		}
	}
	return nil
}

func (e Edit) setNodeAttr(cib *etree.Element) bool {
	if e.Lifetime == "" {
		return setPair(nodeElement(cib, e.Node), "instance_attributes", e.Name, e.Value)
	}
	st := nodeState(cib, e.Node)
	if st == nil {
		return false
	}
	t := document.Child(st, "transient_attributes")
	if t == nil {
		t = document.Add(st, "transient_attributes", "id", document.ID(st))
	}
	return setPair(t, "instance_attributes", e.Name, e.Value)
}

func (e Edit) setCapacity(cib *etree.Element) bool {
	return setPair(nodeElement(cib, e.Node), "utilization", e.Name, e.Value)
}

// findHistories returns the lrm_resource elements for e.Resource on e.Node. An
// empty e.Node means all nodes.
func (e Edit) findHistories(cib *etree.Element) (out []*etree.Element) {
	for st := range document.Children(document.Child(cib, "status"), "node_state") {
		if e.Node != "" && st != nodeState(cib, e.Node) {
			continue
		}
		for h := range document.Children(document.At(st, "lrm", "lrm_resources"), "lrm_resource") {
			if id := document.ID(h); id == e.Resource || stripInstance(id) == e.Resource {
				out = append(out, h)
			}
		}
	}
	return out
}

func stripInstance(id string) string {
	if base, number, ok := strings.Cut(id, ":"); ok {
		if _, err := strconv.Atoi(number); err == nil {
			return base
		}
	}
	return id
}

// cleanUp removes the resource's failed operations and fail counts from the CIB. This simulates a resource
// cleanup, on the assumption that the resource turns out to be healthy.
func (e Edit) cleanUp(cib *etree.Element) bool {
	changed := false
	for _, h := range e.findHistories(cib) {
		for _, op := range h.ChildElements() {
			if isFailedOp(op) {
				h.RemoveChild(op)
				changed = true
			}
		}
	}
	for st := range document.Children(document.Child(cib, "status"), "node_state") {
		if e.Node != "" && st != nodeState(cib, e.Node) {
			continue
		}
		for set := range document.Children(document.Child(st, "transient_attributes"), "instance_attributes") {
			for _, p := range set.ChildElements() {
				if e.isFailureAttr(document.Get(p, "name")) {
					set.RemoveChild(p)
					changed = true
				}
			}
		}
	}
	return changed
}

// isFailureAttr reports whether name is a fail-count or last-failure attribute of the edit's
// resource.
func (e Edit) isFailureAttr(name string) bool {
	for _, prefix := range []string{"fail-count-", "last-failure-"} {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			rest, _, _ = strings.Cut(rest, "#")
			return rest == e.Resource || stripInstance(rest) == e.Resource
		}
	}
	return false
}

// isFailedOp reports whether a history entry is a last-failure entry or has an unexpected result.
func isFailedOp(op *etree.Element) bool {
	if strings.HasSuffix(document.ID(op), "_last_failure_0") {
		return true
	}
	switch document.Get(op, "op-status") {
	case "0", "-1":
	default:
		return true
	}
	rc := document.Get(op, "rc-code")
	parts := strings.SplitN(document.Get(op, "transition-key"), ":", 4)
	if len(parts) == 4 && document.Get(op, "operation") != "monitor" {
		return rc != parts[2]
	}
	if code := status.ExitCodeOf(op); code.ShowsWorking() || code == status.ExitNotRunning {
		return len(parts) == 4 && rc != parts[2] && document.Get(op, "interval") != "0"
	}
	return true
}

// forget removes the resource's whole operation history from the CIB. This simulates a resource refresh, on the
// assumption that the resource turns out to be stopped.
func (e Edit) forget(cib *etree.Element) bool {
	changed := false
	for _, h := range e.findHistories(cib) {
		changed = h.Parent().RemoveChild(h) != nil || changed
	}
	return e.cleanUp(cib) || changed
}

// bringUp makes a node a healthy member that has no pending shutdown or fencing request.
func (e Edit) bringUp(cib *etree.Element) bool {
	st := nodeState(cib, e.Node)
	if st == nil {
		n := nodeElement(cib, e.Node)
		status := document.Child(cib, "status")
		if n == nil || status == nil {
			return false
		}
		st = document.Add(status, "node_state", "id", document.ID(n), "uname", e.Node)
	}
	if joined := document.Get(st, "in_ccm"); joined == "" || joined == "false" || joined == "0" ||
		document.Get(st, "crmd") == "offline" {
		for _, tag := range []string{"lrm", "transient_attributes"} { // a node that rejoins runs no resources
			for k := document.Child(st, tag); k != nil; k = document.Child(st, tag) {
				st.RemoveChild(k)
			}
		}
	}
	for _, a := range [][2]string{{"in_ccm", "true"}, {"crmd", "online"}, {"join", "member"}, {"expected", "member"}} {
		document.Set(st, a[0], a[1])
	}
	setPair(document.Child(st, "transient_attributes"), "instance_attributes", "shutdown", "")
	setPair(document.Child(st, "transient_attributes"), "instance_attributes", "terminate", "")
	return true
}

func (e Edit) grantTicket(cib *etree.Element) bool {
	st := document.Child(cib, "status")
	if st == nil {
		return false
	}
	list := document.Child(st, "tickets")
	if list == nil {
		list = document.Add(st, "tickets")
	}
	t := document.ChildWith(list, "ticket_state", "id", e.ID)
	if t == nil {
		t = document.Add(list, "ticket_state", "id", e.ID)
	}
	document.Set(t, "granted", "true")
	document.Set(t, "standby", "false")
	return true
}

func (e Edit) addLocation(cib *etree.Element, id, score string) bool {
	list := document.At(cib, "configuration", "constraints")
	if list == nil {
		return false
	}
	for c := document.ChildWith(list, "rsc_location", "id", id); c != nil; c = document.ChildWith(list, "rsc_location", "id", id) {
		list.RemoveChild(c)
	}
	list.AddChild(location.Constraint{ID: id, Resource: e.Resource, Node: e.Node, Score: score, Discovery: e.Value}.Element())
	return true
}
