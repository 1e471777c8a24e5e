// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package survival

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A Kind is a type of component that can fail.
type Kind string

// These are the kinds of component.
const (
	Node        Kind = "node"
	Link        Kind = "link" // a link fails on all nodes at once, as when its switch fails
	FenceDevice Kind = "fence-device"
	Disk        Kind = "disk"
	Arbiter     Kind = "arbiter" // the arbitration server or the quorum disk
)

// Kinds returns all kinds in the order in which a report lists them.
func Kinds() []Kind { return []Kind{Node, Link, FenceDevice, Disk, Arbiter} }

// A Failure is the loss of one component.
type Failure struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
}

func (f Failure) String() string { return string(f.Kind) + " " + f.Name }

func (b *baseline) failures() []Failure {
	var list []Failure
	for _, n := range b.cluster.Nodes {
		if isUp(n) && !n.IsGuest() { // a guest node is treated as a resource
			list = append(list, Failure{Node, n.Name})
		}
	}
	if b.Ring != nil && len(b.members) > 1 {
		for _, l := range b.Ring.Links() {
			list = append(list, Failure{Link, strconv.Itoa(l)})
		}
	}
	for _, d := range b.devices {
		list = append(list, Failure{FenceDevice, d.ID})
	}
	for _, d := range slices.Sorted(maps.Keys(b.disks)) {
		list = append(list, Failure{Disk, d})
	}
	if b.Ring != nil && b.Ring.Quorum.Device.Model != "" {
		d := b.Ring.Quorum.Device
		list = append(list, Failure{Arbiter, cmp.Or(d.Net.Host, d.Disk.Path)})
	}
	return list
}

// A partition is a set of nodes that can still communicate after a failure.
type partition struct {
	members []*status.Node
	quorate bool
	remote  *status.Node // the remote node that failed, if any
	broken  []string     // the resources that cannot work on any node
}

// partitions returns the partitions that remain after a failure.
func (b *baseline) partitions(f Failure) []partition {
	p := partition{members: b.members, quorate: b.cluster.Quorate}
	switch f.Kind {
	case Node:
		n := b.cluster.FindNode(f.Name)
		if n.Connection != nil {
			p.remote, p.broken = n, []string{n.Connection.ID}
			break
		}
		p.members = slices.DeleteFunc(slices.Clone(b.members), func(m *status.Node) bool { return m == n })
		if len(p.members) == 0 {
			return nil
		}
		p.quorate = b.hasQuorum(p.members, true)
	case Link:
		if len(b.Ring.Links()) == 1 {
			return b.isolatedPartitions()
		}
	case FenceDevice:
		p.broken = []string{f.Name}
	case Disk:
		p.broken = b.disks[f.Name]
	case Arbiter:
		p.quorate = b.hasQuorum(p.members, false)
	}
	return []partition{p}
}

func (b *baseline) isolatedPartitions() []partition {
	var list []partition
	winner := b.tieBreakerNode()
	for _, n := range b.members {
		alone := []*status.Node{n}
		list = append(list, partition{members: alone, quorate: b.hasQuorum(alone, n == winner)})
	}
	return list
}

// diskParameters maps each agent that uses a disk to the parameter that names the disk.
var diskParameters = map[string]string{
	"Filesystem": "device", "LVM": "volgrpname", "LVM-activate": "vgname", "ZFS": "pool", "crypt": "encrypted_dev",
	"sfex": "device", "AoEtarget": "device", "iSCSILogicalUnit": "path", "nvmet-namespace": "backing_path", "iscsi": "target",
}

// resourcesByDisk returns the resources that use each disk.
func resourcesByDisk(c *status.Cluster) map[string][]string {
	users := map[string][]string{}
	for _, r := range primitives(c.Resources) {
		param, ok := diskParameters[document.Get(r.XML, "type")]
		if !ok {
			continue
		}
		params := c.Params(r, r.CurrentNode())
		disk := params[param]
		mirrored := strings.HasPrefix(disk, "/dev/drbd")
		diskless := params["fstype"] == "none" || params["fstype"] == "tmpfs"
		if disk != "" && !mirrored && !diskless && !slices.Contains(users[disk], r.XMLID()) {
			users[disk] = append(users[disk], r.XMLID())
		}
	}
	return users
}
