// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"cmp"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/pengine/explain"
)

// A Mode is a state that an administrator can put a node into. Its value is the name of the node attribute.
type Mode string

// These are the modes.
const (
	Standby     Mode = "standby"     // the node runs no resources
	Maintenance Mode = "maintenance" // the cluster neither manages nor monitors the node's resources
)

// A Lifetime says how long a node attribute lasts.
type Lifetime string

// These are the lifetimes.
const (
	Forever Lifetime = "forever" // the value is stored in the configuration
	Reboot  Lifetime = "reboot"  // the value is transient: it is deleted when the node leaves the cluster
)

// A Switch turns a mode on or off. It has a permanent part, [Switch.Configure], and a transient part,
// [Switch.Transient]. The caller applies them in that order.
type Switch struct {
	Mode Mode
	On   bool
	// If Lifetime is empty, the switch is permanent, and it deletes any transient value that would override it.
	// [Forever] differs only when the mode is turned off, in which case a transient value stays in effect.
	Lifetime Lifetime
}

// Value returns the value that the switch gives the node attribute. The spellings are those of crmsh.
func (s Switch) Value() string {
	switch {
	case !s.On:
		return "off"
	case s.Mode == Standby:
		return "on"
	}
	return "true"
}

// Configure sets the permanent attribute of the named nodes. The caller should commit all nodes in one write. With
// separate writes, putting node1 and node2 in standby could move a resource to node2 just before node2 enters standby.
func (s Switch) Configure(conf *config.Config, nodes ...string) {
	if s.Lifetime == Reboot {
		return
	}
	for _, n := range nodes {
		conf.SetNodeAttribute(n, string(s.Mode), s.Value())
	}
}

// Transient returns the edits that set or delete the transient attribute of the named nodes. The CIB must include
// the status section. An edit with an empty value is a deletion.
func (s Switch) Transient(root *etree.Element, nodes ...string) []explain.Edit {
	var edits []explain.Edit
	for _, n := range nodes {
		e := explain.Edit{Kind: explain.SetNodeAttr, Node: n, Name: string(s.Mode), Lifetime: string(Reboot)}
		place := attrs.Place{Scope: attrs.ScopeStatus, NodeID: cmp.Or(attrs.NodeID(root, n), n), Name: e.Name}
		switch {
		case s.Lifetime == Reboot:
			e.Value = s.Value()
		case s.Lifetime == Forever && !s.On, len(attrs.Find(root, place)) == 0:
			continue
		}
		edits = append(edits, e)
	}
	return edits
}
