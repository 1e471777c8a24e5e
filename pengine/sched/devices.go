// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/pengine/status"
)

// A FenceDevice is the configuration of a fence device, evaluated for one node.
type FenceDevice struct {
	ID, Agent string
	Params    map[string]string
	Unfences  bool            // the device must unfence a node before the node runs resources
	Banned    map[string]bool // names of the nodes that must not use the device
}

// FenceDevices returns the fence devices that are not disabled by target-role, sorted by ID. Their
// parameters are evaluated for the named node, or for no particular node if the name is empty.
//
// A node is allowed to use a device if the device's location scores on that node add up to zero or more. Standby,
// failures and node health only restrict where resources run. They never prevent a node from using a fence device.
func FenceDevices(root *etree.Element, now time.Time, on string) ([]FenceDevice, error) {
	if root == nil {
		return nil, status.ErrNotCIB
	}
	return readFenceDevices(forFenceDevices(schema.Current(root)), now, on)
}

func readFenceDevices(root *etree.Element, now time.Time, on string) ([]FenceDevice, error) {
	c, err := status.Unpack(root, status.Settings{Now: now, LocationOnly: true})
	if err != nil {
		return nil, err
	}
	addTransientAttributes(c)
	s := newScheduler(c, Input{CIB: root, Now: now})
	for e := range document.Children(document.At(c.Root, "configuration", "constraints"), "rsc_location") {
		if document.ID(e) != "" {
			s.unpackLocation(e)
		}
	}
	for _, l := range slices.Backward(s.locations) {
		l.rsc.v.applyLocation(l)
	}
	list := fenceDevices(s.rscs, c.FindNode(on), nil)
	slices.SortFunc(list, func(a, b FenceDevice) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// fenceDevices searches resources recursively for fence devices and appends the devices to a list.
// A cloned device is added only once.
func fenceDevices(rscs []*rsc, on *node, list []FenceDevice) []FenceDevice {
	for _, r := range rscs {
		list = fenceDevices(r.children, on, list)
		id := r.XMLID()
		if r.Variant != status.Primitive || !r.Is(status.FenceDevice) || r.Disabled() ||
			slices.ContainsFunc(list, func(d FenceDevice) bool { return d.ID == id }) {
			continue
		}
		list = append(list, FenceDevice{
			ID: id, Agent: document.Get(r.XML, "type"), Params: maps.Clone(r.s.c.Params(r.Resource, on)),
			Unfences: r.Unfences(), Banned: r.bannedNodes(),
		})
	}
	return list
}

// addTransientAttributes adds the transient attributes to each node, because rules may refer to
// them.
func addTransientAttributes(c *status.Cluster) {
	for e := range document.Children(document.Child(c.Root, "status"), "node_state") {
		n := c.FindNodeID(document.ID(e))
		if n == nil {
			continue
		}
		attrs := map[string]string{}
		rule.Blocks(document.Child(e, "transient_attributes"), "instance_attributes", "", &rule.Input{Now: c.Now},
			attrs)
		maps.Copy(n.Attrs, attrs)
	}
}

// bannedNodes returns the nodes from which the resource or one of its ancestors is banned.
func (r *rsc) bannedNodes() map[string]bool {
	banned := map[string]bool{}
	for _, n := range r.s.nodes {
		for x := r; x != nil; x = x.parent {
			if a := x.allowed.get(n); a == nil || a.score < 0 {
				banned[n.Name] = true
			}
		}
	}
	return banned
}
