// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/topology"
	"github.com/quorate/quorate/internal/fenceparam"
)

// ignoredLevels finds the nodes that match several patterns or attributes, of which only the first is used. If an ignored
// level has the index of one that is used, it may hold the node's second power supply.
func (f *fencing) ignoredLevels() (bars []Bar) {
	for _, t := range f.targets {
		for _, l := range t.ignored {
			b := Bar{
				Node:   t.name,
				Object: t.name,
				Problem: fmt.Sprintf("%s matches several patterns or attributes of fencing levels, so the level with %s would be ignored",
					t.name, strings.Join(l.Devices, ",")),
				Remedy: "define levels that name " + t.name,
			}
			for _, used := range t.configured {
				if used.Index == l.Index && slices.ContainsFunc(l.Devices, func(id string) bool { return !slices.Contains(used.Devices, id) }) {
					b.Device, b.Level = used.Devices[0], used.Devices
					b.Problem += fmt.Sprintf(", and level %d cannot be used", l.Index)
				}
			}
			bars = append(bars, b)
		}
	}
	return bars
}

// missingLevels finds the nodes without levels that seem to have several power supplies. Such a node would count as fenced
// as soon as one of its devices succeeds.
func (f *fencing) missingLevels() (bars []Bar) {
	for _, t := range f.targets {
		if t.hasLevels {
			continue
		}
		groups := [][]*device{outletsOf(t)}
		for l := range document.Children(document.Section(f.root, "fencing-topology"), "fencing-level") {
			groups = append(groups, slices.DeleteFunc(f.find(topology.Devices(l)), func(d *device) bool { return !d.serves(t.name) }))
		}
		for _, group := range slices.DeleteFunc(groups, func(g []*device) bool { return len(g) < 2 }) {
			for _, d := range group {
				bars = append(bars, Bar{
					Device: d.id, Node: t.name,
					Object: t.name,
					Problem: fmt.Sprintf("%s and %s cannot be used for %s without a fencing level, because one success would count although both may be needed",
						group[0].id, group[1].id, t.name),
					Remedy: fmt.Sprintf("add a level for %s with the devices %s", t.name, strings.Join(idsOf(group), ",")),
				})
			}
		}
	}
	return bars
}

// outletsOf returns the power strips that list a node, or nil if they all switch the same outlet.
func outletsOf(t *target) (strips []*device) {
	outlets := map[[2]string]bool{}
	for _, d := range t.devices() {
		if fenceparam.IsPowerStrip(d.agent) && d.options.InStatic(t.name) {
			strips = append(strips, d)
			outlets[[2]string{cmp.Or(d.params["ip"], d.params["ipaddr"], d.id), cmp.Or(d.params["plug"], d.params["port"], d.options.Port(t.name))}] = true
		}
	}
	if len(outlets) < 2 {
		return nil
	}
	return strips
}

// remainingDisks finds the levels that only revoke reservations, and leave the node a disk that another device protects.
func (f *fencing) remainingDisks() (bars []Bar) {
	for _, t := range f.targets {
		for _, level := range t.levels {
			if other := deviceOfOtherDisk(level, t.devices()); other != nil {
				bars = append(bars, Bar{
					Device: level[0].id, Node: t.name, Level: idsOf(level),
					Object:  level[0].id,
					Problem: fmt.Sprintf("%s cannot be used alone, because a fenced node could still write to the disks of %s", level[0].id, other.id),
					Remedy:  "list all disks in one device, or put the devices in one fencing level",
				})
			}
		}
	}
	return bars
}

func deviceOfOtherDisk(level, all []*device) *device {
	var revoked []string
	for _, d := range level {
		disks := fenceparam.ReservedDisks(d.agent, d.params)
		if disks == nil && !fenceparam.IsHeuristic(d.agent) {
			return nil
		}
		revoked = append(revoked, disks...)
	}
	for _, d := range all {
		if slices.ContainsFunc(fenceparam.ReservedDisks(d.agent, d.params), func(disk string) bool { return !slices.Contains(revoked, disk) }) {
			return d
		}
	}
	return nil
}
