// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// markRemoteNodes adds type="remote" to the new <node> elements of remote and guest nodes, unless the user gave a
// type. Without type="remote", the cluster would treat such a node as a cluster node that has never joined, and
// would fence the node.
func (c *Config) markRemoteNodes() {
	known := document.Section(c.base, "nodes")
	for n := range document.Children(c.section("nodes", false), "node") {
		old := document.ChildWith(known, "node", "id", document.ID(n))
		isClusterNode := old != nil && document.Get(old, "type") != "remote"
		if document.Get(n, "type") == "" && !isClusterNode && c.isRemoteNode(document.Get(n, "uname")) {
			document.Set(n, "type", "remote")
		}
	}
}

// isRemoteNode reports whether the status section or a resource defines a remote or guest node with the given name.
func (c *Config) isRemoteNode(name string) bool {
	for state := range document.Children(document.Child(c.root, "status"), "node_state") {
		if strings.EqualFold(document.Get(state, "uname"), name) && document.Get(state, "remote_node") == "true" {
			return true
		}
	}
	resources := c.section("resources", false)
	for p := range document.All(resources, "primitive") {
		if remote := c.remoteNodeOf(p); remote != "" && strings.EqualFold(remote, name) {
			return true
		}
	}
	for bundle := range document.Children(resources, "bundle") {
		replica, ok := strings.CutPrefix(name, document.ID(bundle)+"-")
		if _, err := strconv.ParseUint(replica, 10, 32); ok && err == nil && document.Child(bundle, "primitive") != nil {
			return true
		}
	}
	return false
}

// remoteNodeOf returns the name of the remote or guest node that a primitive defines, or "".
func (c *Config) remoteNodeOf(p *etree.Element) string {
	agent := document.AgentOf(c.section("resources", false), p)
	if document.Get(agent, "provider") == "pacemaker" && document.Get(agent, "type") == "remote" {
		return document.ID(p)
	}
	for set := range document.Children(p, "meta_attributes") {
		if nv := document.ChildWith(set, "nvpair", "name", "remote-node"); nv != nil {
			return document.Get(nv, "value")
		}
	}
	return ""
}
