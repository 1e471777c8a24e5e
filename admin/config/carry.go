// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
)

// Load runs an edit that takes its objects from a text. The text may be old, so the edit cannot change the state that
// agents keep in the configuration. As after any other edit, a resource that leaves a stopped or unmanaged group or clone
// stays stopped or unmanaged.
func (c *Config) Load(edit func() error) error {
	before := &etree.Element{Tag: c.root.Tag}
	before.AddChild(document.Clone(c.configuration()))
	if err := edit(); err != nil {
		return err
	}
	c.keepState(before)
	c.inheritRestrictions(document.Section(before, "resources"), before)
	return nil
}

// keepState brings back the state of agents from an earlier version of the configuration.
func (c *Config) keepState(before *etree.Element) {
	state := agentstate.Of(before, c.root)
	for node := range document.Children(document.Section(before, "nodes"), "node") {
		bare := document.Clone(node)
		state.Strip(bare)
		if name := document.Get(node, "uname"); !document.Equal(bare, node) && c.restoreNode(node) {
			c.note("the node %s is kept, because agents have stored attributes in it", name)
		}
	}
	for _, name := range agentstate.Keep(c.root, before) {
		c.note("%s is left as it is, because it is the state of an agent; only crm_attribute should change it", name)
	}
	c.invalidate()
}

// restoreNode adds a copy of a node's entry, unless there is an entry with its name or ID.
func (c *Config) restoreNode(node *etree.Element) (added bool) {
	nodes := c.section("nodes", true)
	if _, ok := c.findNode(document.Get(node, "uname")); ok || document.ChildWith(nodes, "node", "id", document.ID(node)) != nil {
		return false
	}
	nodes.InsertChildAt(min(node.Index(), len(nodes.Child)), document.Clone(node))
	c.invalidate()
	return true
}

// KeepNodes brings back the nodes that the edits have deleted.
func (c *Config) KeepNodes() {
	for node := range document.Children(document.Section(c.base, "nodes"), "node") {
		if c.restoreNode(node) {
			c.note("the node %s is kept, although the text omits it", document.Get(node, "uname"))
		}
	}
}

// SetConfiguration replaces the whole configuration with a copy of that in another CIB, as described for [Config.Load].
func (c *Config) SetConfiguration(from *etree.Element) {
	_ = c.Load(func() error { // this edit cannot fail
		substitute(c.configuration(), document.Clone(View(from).configuration()))
		c.invalidate()
		return nil
	})
}

// Restore is [Config.SetConfiguration] for a configuration that was saved earlier. It also keeps the facts that the DC has
// detected and, unless withModes is set, the current standby and maintenance settings, moves and bans.
func (c *Config) Restore(saved *etree.Element, withModes bool) {
	saved = document.Clone(saved)
	agentstate.Selector(isDetected).Keep(saved, c.root)
	if !withModes {
		for _, name := range append(agentstate.Selector(agentstate.Modes).Keep(saved, c.root), c.keepMoves(saved)...) {
			c.note("%s is left as it is; to restore such settings too, use --modes", name)
		}
	}
	c.SetConfiguration(saved)
}

// keepMoves copies the current constraints of moves and bans into a saved CIB, for the resources that exist in both. It returns
// the IDs of the constraints that differed.
func (c *Config) keepMoves(saved *etree.Element) (ids []string) {
	section, other := document.Section(saved, "constraints"), View(saved)
	if section == nil {
		return nil
	}
	moves := func(constraints *etree.Element) []*etree.Element {
		return slices.DeleteFunc(constraints.SelectElements("rsc_location"), func(e *etree.Element) bool {
			_, exists := c.Find(document.Get(e, "rsc"))
			_, stays := other.Find(document.Get(e, "rsc"))
			return !exists || !stays || !strings.HasPrefix(document.ID(e), location.BanPrefix) && !strings.HasPrefix(document.ID(e), location.PreferPrefix)
		})
	}
	old, current := moves(section), moves(c.section("constraints", false))
	for _, e := range slices.Concat(old, current) {
		isSame := func(x *etree.Element) bool { return document.Equal(x, e) }
		if (!slices.ContainsFunc(old, isSame) || !slices.ContainsFunc(current, isSame)) && !slices.Contains(ids, document.ID(e)) {
			ids = append(ids, document.ID(e))
		}
	}
	for _, e := range old {
		section.RemoveChild(e)
	}
	for _, e := range current {
		section.InsertChildAt(min(e.Index(), len(section.Child)), document.Clone(e))
	}
	return ids
}

// isDetected selects the properties in which the DC records facts about the running cluster. An outdated have-watchdog
// would affect fencing.
func isDetected(owner *etree.Element, name string) bool {
	return owner.Tag == "crm_config" && (name == "have-watchdog" || name == "dc-version" || name == "cluster-infrastructure")
}

// Same reports whether two CIBs have the same configuration, apart from the state of agents.
func Same(a, b *etree.Element) bool {
	state := agentstate.Of(a, b)
	a, b = document.Clone(document.Child(a, "configuration")), document.Clone(document.Child(b, "configuration"))
	state.Strip(a)
	state.Strip(b)
	return document.Equal(a, b)
}
