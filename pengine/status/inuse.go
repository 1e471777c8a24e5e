// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"crypto/sha256"
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// InUseAttr is a permanent node attribute that marks a remote node as possibly running resources. The controller sets
// it when it connects to the node. It deletes the attribute once the connection has been removed from the
// configuration and the node is known to be idle. The node's entry in the nodes section cannot serve this purpose,
// because removed nodes and guest nodes can have entries too.
//
// The attribute's value is the result of [InUseValue] for the node's address.
const InUseAttr = "remote-in-use"

// IsMarkedInUse reports whether the node with the given ID has [InUseAttr] in a CIB. The value does not matter.
func IsMarkedInUse(root *etree.Element, id string) bool { return InUseMark(root, id) != nil }

// InUseValue returns the value of [InUseAttr] for a [ConnectionAddress]. If the address is unknown, pass "", and
// the result is "true". Otherwise, the result is a digest of the address. A digest is used so that the value stays
// unchanged if an administrator replaces every occurrence of the address in a saved configuration.
func InUseValue(address string) string {
	if address == "" {
		return "true"
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(address)))
}

// RecordedInUseValue returns the value of [InUseAttr] for the node with the given ID, or "" if it has none.
func RecordedInUseValue(root *etree.Element, id string) string {
	return document.Get(InUseMark(root, id), "value")
}

// InUseMark returns the nvpair of [InUseAttr] for the node with the given ID, or nil.
func InUseMark(root *etree.Element, id string) *etree.Element {
	entry := document.ChildWith(document.At(root, "configuration", "nodes"), "node", "id", id)
	for set := range document.Children(entry, "instance_attributes") {
		if mark := document.ChildWith(set, "nvpair", "name", InUseAttr); mark != nil {
			return mark
		}
	}
	return nil
}

// IsAbandoned reports whether the cluster has lost track of a remote node that was still in use: its connection
// resource has been deleted, and its history is gone. Any resource may be running on the node, and the node cannot be
// probed.
func (c *Cluster) IsAbandoned(n *Node) bool {
	return n.Connection == nil && n.HistoryLost(c) && IsMarkedInUse(c.Root, string(n.ID))
}
