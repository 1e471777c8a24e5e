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
// derives each node's SCSI reservation key from the cluster name and the node list. If either changes, the agent
// might derive a new key while the node's old key is still registered on the disk. Fencing the node would then
// report success, but the node would keep its access to the disk.

// derivedKeyDevices returns the fence_scsi devices that derive the nodes' reservation keys automatically. These
// are the devices without a "key" parameter. The result includes stopped devices, because stopping a device does
// not remove its registered keys from the disk.
func derivedKeyDevices(root *etree.Element, cluster *status.Cluster) (devices []*status.Resource) {
	for e := range document.All(document.Section(root, "resources"), "primitive") {
		r := cluster.FindResource(document.ID(e), status.MatchBasename)
		if r != nil && document.Get(r.XML, "type") == "fence_scsi" && cluster.Params(r, nil)["key"] == "" {
			devices = append(devices, r)
		}
	}
	return devices
}

// checkStableKeys returns an error if removing a node could change the fence_scsi reservation keys of other nodes.
// This is the case if a fence_scsi device derives each key from the node's position in the node list. Removing a
// node shifts all later nodes in the list, and the device would then be unable to fence those nodes.
func checkStableKeys(root *etree.Element, now time.Time) error {
	cluster, err := status.Unpack(root, status.Settings{Now: now, LocationOnly: true})
	if err != nil {
		return fmt.Errorf("cannot read the CIB: %w", err)
	}
	for _, r := range derivedKeyDevices(root, cluster) {
		if cluster.Params(r, nil)["key_value"] != "hash" {
			return fmt.Errorf("%s derives each node's reservation key from the node's position in the node list. "+
				"Removing a node shifts the later nodes, so the device could no longer fence them. "+
				"Stop the resources that use the device's disks, "+
				"then run 'crm -w resource param %[1]s set key_value hash' while the device is started",
				r.XMLID())
		}
	}
	return nil
}

// checkKeysCanChange returns an error if renaming the cluster would break fencing with fence_scsi. That agent
// derives its reservation keys from the cluster name, so a rename changes the keys. The change is unsafe if a
// running resource is unmanaged or in maintenance mode, because such a resource keeps running during the rename.
// The resource's node would keep using its old key, and fence_scsi would be unable to revoke that key.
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
				return fmt.Errorf("the unmanaged resource %s would keep running on %s, "+
					"but renaming the cluster changes the reservation keys, so %s could no longer fence that node: "+
					"stop %[1]s, or let the cluster manage it again", r.XMLID(), n.Name, devices[0].XMLID())
			}
		}
	}
	return nil
}
