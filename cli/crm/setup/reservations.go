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

// The agent fence_scsi derives a node's key from the cluster's name and node list. If a key changes while the node is
// registered, the agent reports success without cutting that node off. This file checks changes for that risk.

// derivedKeyDevices returns the devices that derive their keys. It includes stopped devices, whose keys stay on the disk.
func derivedKeyDevices(root *etree.Element, cluster *status.Cluster) (devices []*status.Resource) {
	for e := range document.All(document.Section(root, "resources"), "primitive") {
		r := cluster.FindResource(document.ID(e), status.MatchBasename)
		if r != nil && document.Get(r.XML, "type") == "fence_scsi" && cluster.Params(r, nil)["key"] == "" {
			devices = append(devices, r)
		}
	}
	return devices
}

// checkStableKeys returns an error if a fence device identifies nodes by their position in the node list. Such a
// device cannot cut off the later nodes after a removal.
func checkStableKeys(root *etree.Element, now time.Time) error {
	cluster, err := status.Unpack(root, status.Settings{Now: now, LocationOnly: true})
	if err != nil {
		return fmt.Errorf("cannot read the CIB: %w", err)
	}
	for _, r := range derivedKeyDevices(root, cluster) {
		if cluster.Params(r, nil)["key_value"] != "hash" {
			return fmt.Errorf("%s derives its keys from positions in the node list, and could not fence the later nodes afterward: "+
				"stop the resources that use its disks, and run 'crm -w resource param %[1]s set key_value hash' while it is started",
				r.XMLID())
		}
	}
	return nil
}

// checkKeysCanChange returns an error if a resource would keep running with its node's former key while the cluster is
// renamed.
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
				return fmt.Errorf("%s would keep running on %s, which %s could no longer fence because its keys depend on the name: "+
					"let the cluster manage %[1]s again, or stop it", r.XMLID(), n.Name, devices[0].XMLID())
			}
		}
	}
	return nil
}
