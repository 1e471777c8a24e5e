// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// ReservedDisks returns the disks that a device protects with persistent reservations, or nil if it does not use
// them. The result is "*" if the agent finds the disks itself.
func (d *Device) ReservedDisks() []string {
	if d.Agent != "fence_scsi" && d.Agent != "fence_mpath" {
		return nil
	}
	if disks := strings.Fields(strings.ReplaceAll(d.Params["devices"], ",", " ")); len(disks) > 0 {
		return disks
	}
	return []string{"*"}
}

// reservationProblems warns about the configurations in which a fencing succeeds although the target can still
// access one of the disks.
func reservationProblems(c *status.Cluster, devices []Device) []string {
	var list []string
	for _, d := range devices {
		if len(d.ReservedDisks()) > 0 && !c.EnableUnfencing {
			list = append(list, d.warnNoUnfencing())
		}
	}
	for _, n := range c.Nodes {
		levels := Levels(c.Root, devices, n.Name)
		for _, level := range levels {
			if other, ok := findOtherDisk(level, slices.Concat(levels...)); ok && !n.Remote {
				list = append(list, fmt.Sprintf("a node that is fenced by %s can still access the disks of %s: "+
					"list all disks in one device, or put the devices in one level of fencing-topology", level[0].ID, other.ID))
				break
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

func (d *Device) warnNoUnfencing() string {
	return d.ID + ": " + d.Agent + " has to unfence each node before the node runs resources: add meta provides=unfencing"
}

// findOtherDisk looks for a disk that the target could still access after the given level has succeeded. It
// returns the fence device that is configured for that disk. It returns false if there is no such disk. It also
// returns false if the level contains a device that fences by other means than disk reservations.
func findOtherDisk(level, devices []Device) (Device, bool) {
	var revoked []string
	for _, d := range level {
		if len(d.ReservedDisks()) == 0 && !d.IsHeuristic() {
			return Device{}, false
		}
		revoked = append(revoked, d.ReservedDisks()...)
	}
	for _, d := range devices {
		if slices.ContainsFunc(d.ReservedDisks(), func(disk string) bool { return !slices.Contains(revoked, disk) }) {
			return d, true
		}
	}
	return Device{}, false
}
