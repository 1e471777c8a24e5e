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

// Daemons is the user that the cluster's own programs run as.
const Daemons = "hacluster"

// A User is the requester of an operation.
type User struct {
	Name   string   // "" means the daemon itself
	Groups []string // names of the user's operating system groups
}

// Privileged reports whether the user is exempt from ACLs.
func (u User) Privileged() bool { return u.Name == "" || u.Name == "root" || u.Name == Daemons }

// kind is a set of permission types. Several can apply to one element.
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

// Rules holds the permissions of one user. The zero value denies everything.
type Rules struct{ list []permission }

// Of returns the ACL rules for a user. The second result is false if the user has full
// access, either because ACLs are disabled or because the user is privileged.
func Of(root *etree.Element, u User) (rules Rules, bound bool) {
	if u.Privileged() || !Enabled(root) {
		return Rules{}, false
	}
	return List(root, u), true
}

// List returns the rules that the ACLs define for a user, regardless of whether they are enforced.
func List(root *etree.Element, u User) Rules {
	p := parser{lists: document.Section(root, "acls")}
	if node, remote := strings.CutPrefix(u.Name, RemotePrefix); remote {
		u.Name = node
		p.addRemoteNodePermissions(node)
	}
	for e := range document.Children(p.lists, "") {
		name, named := document.Lookup(e, "name")
		if !named {
			name = document.ID(e)
		}
		switch e.Tag {
		case "acl_target", "acl_user":
			if name != "" && name == u.Name {
				p.addPermissions(e, nil)
			}
		case "acl_group":
			if name != "" && slices.Contains(u.Groups, name) {
				p.addPermissions(e, nil)
			}
		}
	}
	return p.rules
}

// Enabled reports whether ACLs are enabled. It does not evaluate date rules, because the replicas' clocks differ and
// all replicas must get the same result. If enable-acl is in a cluster_property_set that has a rule, Enabled errs on
// the side of enabling ACLs. The value true in such a set always applies, and the value false never does.
func Enabled(root *etree.Element) bool {
	const option = "enable-acl"
	config := document.Section(root, "crm_config")
	if !options.Mentions(config, option) {
		return false
	}
	always := &etree.Element{Tag: "crm_config"}
	for set := range document.Children(config, "cluster_property_set") {
		if document.Child(set, "rule") == nil {
			always.Child = append(always.Child, set) // AddChild would remove the set from the document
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

// addPermissions collects the permissions of a user, group or role, following references
// to roles. It also accepts the syntax of schemas up to 1.3: acl_user, role_ref, and
// <read>, <write> and <deny> elements.
func (p *parser) addPermissions(e *etree.Element, within []string) {
	for c := range document.Children(e, "") {
		tag := c.Tag
		if tag == "acl_permission" {
			tag = document.Get(c, "kind")
		}
		if k, ok := kinds[tag]; ok {
			p.addPermission(c, k)
			continue
		}
		if tag != "role" && tag != "role_ref" {
			continue
		}
		id := document.ID(c)
		if role := document.ChildWith(p.lists, "acl_role", "id", id); role != nil && !slices.Contains(within, id) {
			p.addPermissions(role, append(within, id))
		}
	}
}

// RemotePrefix is the prefix of the user names that represent remote nodes. For ACL checks, a tool on a remote
// node has the user name RemotePrefix plus the node name. No real account can have such a name.
const RemotePrefix = "node:"

// addRemoteNodePermissions adds the permissions that resource agents need on a remote node.
// It also adds the permissions of the "pacemaker-remote" role.
func (p *parser) addRemoteNodePermissions(name string) {
	p.rules.list = append(p.rules.list, permission{read, "/cib/configuration/nodes"}, permission{read, "/cib/status"})
	if !strings.Contains(name, "'") {
		p.rules.list = append(p.rules.list, permission{write, "/cib/status/node_state[@uname='" + name + "']/transient_attributes"})
	}
	const role = "pacemaker-remote"
	p.addPermissions(document.ChildWith(p.lists, "acl_role", "id", role), []string{role})
}

func (p *parser) addPermission(e *etree.Element, k kind) {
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
