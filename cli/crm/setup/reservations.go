// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"fmt"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// This file checks whether removing a node or renaming the cluster would break fencing with fence_scsi. That agent
// derives each node's SCSI reservation key from the cluster name and the node list. If the derived key changes
// while the node's old key is still registered on the disk, the agent reports success without revoking the node's
// access to the disk.

// derivedKeyDevices returns the fence_scsi devices that have no "key" parameter, and therefore derive the nodes'
// reservation keys themselves. Stopped devices are included, because the keys that a device has registered stay on
// the disk after the device stops.
func derivedKeyDevices(root *etree.Element, cluster *status.Cluster) (devices []*status.Resource) {
	for e := range document.All(document.Section(root, "resources"), "primitive") {
		r := cluster.FindResource(document.ID(e), status.MatchBasename)
		if r != nil && document.Get(r.XML, "type") == "fence_scsi" && cluster.Params(r, nil)["key"] == "" {
			devices = append(devices, r)
		}
	}
	return devices
}

// checkStableKeys returns an error if a fence_scsi device derives each node's reservation key from the node's
// position in the node list. Removing a node changes the positions of all nodes that follow it in the list, and
// the device could not fence those nodes afterward.
func checkStableKeys(root *etree.Element, now time.Time) error {
	cluster, err := status.Unpack(root, status.Settings{Now: now, LocationOnly: true})
	if err != nil {
		return fmt.Errorf("cannot read the CIB: %w", err)
	}
	for _, r := range derivedKeyDevices(root, cluster) {
		if cluster.Params(r, nil)["key_value"] != "hash" {
			return fmt.Errorf("%s derives its keys from positions in the node list, "+
				"so it could no longer fence the nodes that follow the removed node: "+
				"stop the resources that use the device's disks, "+
				"and run 'crm -w resource param %[1]s set key_value hash' while the device is started",
				r.XMLID())
		}
	}
	return nil
}

// checkKeysCanChange returns an error if renaming the cluster is unsafe because of fence_scsi, which derives its
// reservation keys from the cluster name. The rename is unsafe if a running resource is unmanaged or in
// maintenance. Such a resource would keep running during the rename and use its node's old key, which fence_scsi
// could not revoke afterward.
func checkKeysCanChange(root *etree.Element, now time.Time) error {
	cluster, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		return fmt.Errorf("cannot read the CIB: %w", err)
	}
	devices := derivedKeyDevices(root, cluster)
	if len(devices) == 0 {
		return nil
	}
	for _, n := range cluster.Nodes {
		for _, r := range n.Running {
			if !r.Is(status.FenceDevice) && (n.Maintenance || !r.Is(status.Managed)) {
				return fmt.Errorf("%s would keep running on %s, but %s could no longer fence that node, "+
					"because the device's keys depend on the cluster name: let the cluster manage %[1]s again, "+
					"or stop that resource", r.XMLID(), n.Name, devices[0].XMLID())
			}
		}
	}
	return nil
}
