// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

// Daemons is the user whose programs the cluster consists of.
const Daemons = "hacluster"

// A User is somebody who asks for something.
type User struct {
	Name   string   // "" is the daemon itself
	Groups []string // of the operating system, by name
}

// Privileged reports whether no access control list counts for the user.
func (u User) Privileged() bool { return u.Name == "" || u.Name == "root" || u.Name == Daemons }

// kind is what a permission does. An element may have several.
type kind uint8

const (
	read kind = 1 << iota
	write
	deny
)

var kinds = map[string]kind{"read": read, "write": write, "deny": deny}

// permission is one rule of a role.
type permission struct {
	kind  kind
	xpath string
}

// Rules are the permissions of one user. Those without a permission deny
// everything.
type Rules struct{ list []permission }

// Of returns the rules for a user. They count only if bound is true; else the user
// may do everything, because access control lists are off or not for him.
func Of(root *etree.Element, u User) (rules Rules, bound bool) {
	if u.Privileged() || !Enabled(root) {
		return Rules{}, false
	}
	return List(root, u), true
}

// List returns the rules for a user as they would count if access control lists
// were on and for him.
func List(root *etree.Element, u User) Rules {
	p := parser{lists: document.Section(root, "acls")}
	if node, remote := strings.CutPrefix(u.Name, RemotePrefix); remote {
		u.Name = node
		p.remoteNode(node)
	}
	for e := range document.Children(p.lists, "") {
		name, named := document.Lookup(e, "name")
		if !named {
			name = document.ID(e)
		}
		switch e.Tag {
		case "acl_target", "acl_user":
			if name != "" && name == u.Name {
				p.entry(e, nil)
			}
		case "acl_group":
			if name != "" && slices.Contains(u.Groups, name) {
				p.entry(e, nil)
			}
		}
	}
	return p.rules
}

// Enabled reports whether access control lists are on. A date must not decide on
// that, since the replicas' clocks differ: a set of options with a rule turns them
// on whether its rule holds or not, and never off.
func Enabled(root *etree.Element) bool {
	const option = "enable-acl"
	config := document.Section(root, "crm_config")
	if !options.Mentions(config, option) {
		return false
	}
	always := &etree.Element{Tag: "crm_config"}
	for set := range document.Children(config, "cluster_property_set") {
		if document.Child(set, "rule") == nil {
			always.Child = append(always.Child, set) // without AddChild, which would take it out of the document
			continue
		}
		for nv := range document.All(set, "nvpair") {
			if on, ok := value.Bool(document.Get(nv, "value")); document.Get(nv, "name") == option && ok && on {
				return true
			}
		}
	}
	return options.Evaluate(always, &rule.Input{}).Bool(option)
}

// parser collects the permissions of one user.
type parser struct {
	lists *etree.Element
	rules Rules
}

// entry reads the permissions in a user, a group or a role, and in the roles that it
// refers to. The forms of schemas up to 1.3 are taken as well: acl_user, role_ref,
// and permissions that are named by their kind.
func (p *parser) entry(e *etree.Element, within []string) {
	for c := range document.Children(e, "") {
		tag := c.Tag
		if tag == "acl_permission" {
			tag = document.Get(c, "kind")
		}
		if k, ok := kinds[tag]; ok {
			p.permission(c, k)
			continue
		}
		if tag != "role" && tag != "role_ref" {
			continue
		}
		id := document.ID(c)
		if role := document.ChildWith(p.lists, "acl_role", "id", id); role != nil && !slices.Contains(within, id) {
			p.entry(role, append(within, id))
		}
	}
}

// RemotePrefix and a node's name are the user as whom the tools of a remote node act. No
// account can have such a name.
const RemotePrefix = "node:"

// remoteNode adds what the agents of a remote node need, and the role that is for all of
// them.
func (p *parser) remoteNode(name string) {
	p.rules.list = append(p.rules.list, permission{read, "/cib/configuration/nodes"}, permission{read, "/cib/status"})
	if !strings.Contains(name, "'") {
		p.rules.list = append(p.rules.list, permission{write, "/cib/status/node_state[@uname='" + name + "']/transient_attributes"})
	}
	const role = "pacemaker-remote"
	p.entry(document.ChildWith(p.lists, "acl_role", "id", role), []string{role})
}

func (p *parser) permission(e *etree.Element, k kind) {
	first := func(names ...string) (string, bool) {
		for _, n := range names {
			if v, ok := document.Lookup(e, n); ok {
				return v, true
			}
		}
		return "", false
	}
	if path, ok := first("xpath"); ok {
		p.rules.list = append(p.rules.list, permission{k, path})
		return
	}
	tag, hasTag := first("object-type", "tag")
	ref, hasRef := first("reference", "ref")
	if !hasTag && !hasRef {
		return
	}
	if !hasTag {
		tag = "*"
	}
	var where []string
	if hasRef {
		where = append(where, "@id='"+ref+"'")
	}
	if attr, ok := first("attribute"); ok {
		where = append(where, "@"+attr)
	}
	path := "//" + tag
	if len(where) > 0 {
		path += "[" + strings.Join(where, " and ") + "]"
	}
	p.rules.list = append(p.rules.list, permission{k, path})
}
