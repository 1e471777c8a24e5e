// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package evidence

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/messaging"
)

const dumpAgent = fencing.DumpAgent

// Fencing returns the value of [messaging.FencingKey] for a cluster. Only with [messaging.FencingAll] may the cluster
// act on evidence. Evidence can be wrong, and a node that was removed on it keeps its resources until its own timeout
// ends. That is harmless only if every recovery waits for a fencing.
func Fencing(root *etree.Element, cluster options.Cluster) string {
	switch {
	case !cluster.Bool("stonith-enabled"):
		return messaging.FencingNone
	case skipsFencing(document.Section(root, "resources")), skipsFencing(document.Section(root, "rsc_defaults")):
		return messaging.FencingSome
	}
	return messaging.FencingAll
}

// skipsFencing reports whether e contains a setting that lets a service start without waiting for a fencing.
func skipsFencing(e *etree.Element) bool {
	if e == nil || document.Get(e, "class") == "stonith" {
		return false
	}
	if e.Tag == "nvpair" && document.Get(e, "name") == "requires" {
		requires := strings.ToLower(document.Get(e, "value"))
		return requires == "quorum" || requires == "nothing"
	}
	return slices.ContainsFunc(e.ChildElements(), skipsFencing)
}

// Sources lists the devices that can show that one node is gone.
type Sources struct {
	// Power holds groups of power switches. The node has no power if all switches of any one group are off.
	Power [][]fencing.Device
	// Dump is the device that hears the node's crash dumps, or nil.
	Dump *fencing.Device
}

// SourcesOf derives the sources of evidence about a node from the way in which that node would be fenced.
func SourcesOf(root *etree.Element, devices []fencing.Device, target string) Sources {
	var s Sources
	levels := fencing.Levels(root, devices, target)
	// If a fencing does not begin with fence_kdump alone, an early removal would only cut the dump short.
	if len(levels) > 0 && len(levels[0]) == 1 && hearsDumpOf(levels[0][0], target) {
		s.Dump = &levels[0][0]
	}
	if !fencing.HasLevels(root, target) {
		// Without levels, two switches may be alternatives, or may feed two power supplies.
		levels = [][]fencing.Device{slices.DeleteFunc(slices.Concat(levels...), func(d fencing.Device) bool { return !switchesPower(d) })}
	}
	for _, level := range levels {
		level = slices.DeleteFunc(slices.Clone(level), func(d fencing.Device) bool { return d.IsHeuristic() })
		if len(level) > 0 && !slices.ContainsFunc(level, func(d fencing.Device) bool { return !reportsPowerOf(d, target) }) {
			s.Power = append(s.Power, level)
		}
	}
	return s
}

func hearsDumpOf(d fencing.Device, target string) bool {
	can, _ := d.Targets(target)
	// The parameter "nodename" would make the agent listen for that node, whatever the target is.
	return can && d.Agent == dumpAgent && d.Options.Verb("off") == "off" && strings.EqualFold(cmp.Or(d.Params["nodename"], target), target)
}

func switchesPower(d fencing.Device) bool {
	return !d.Unfences && !d.IsHeuristic() && d.Agent != fencing.WatchdogAgent && d.Agent != dumpAgent && !fencing.SendsPills(d.Agent)
}

func reportsPowerOf(d fencing.Device, target string) bool {
	can, _ := d.Targets(target)
	return can && switchesPower(d) && d.HasStatus && d.Options.Verb("status") == "status" && fenceparam.TrustsOff(d.Agent, d.Params)
}

// sessionOf returns a key that is the same for all devices whose agents might compete for one session or port. A power
// strip is often configured as one device for each node.
func sessionOf(d fencing.Device) string {
	if d.Agent == dumpAgent {
		return dumpAgent
	}
	return cmp.Or(d.Params["ip"], d.Params["ipaddr"], d.Params["hostname"], d.Agent)
}
