// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/fenceparam"
)

// A Bar forbids a use of a fence device that could report success although its target keeps running.
type Bar struct {
	Hazard
	// Device is the ID of the device. It is "" for a hazard that leaves all devices safe to use.
	Device string
	// Node and Level limit the bar to one target, and to the level with exactly these devices, unless they are empty.
	Node  string
	Level []string
	// OnlyOff limits the bar to requests to switch the target off. The configuration itself is then free of the hazard.
	OnlyOff bool
}

// Forbids reports whether the bar applies to an action of a level that contains its device.
func (b Bar) Forbids(action, node string, level []string) bool {
	return (!b.OnlyOff || action == "off") && (b.Node == "" || strings.EqualFold(b.Node, node)) &&
		(b.Level == nil || slices.Equal(b.Level, level))
}

// Bars returns the uses of fence devices that the rules forbid, unless the CIB waives them.
func Bars(root *etree.Element, now time.Time) []Bar {
	f := newConfig(root, now).readFencing()
	var all []Bar
	for _, r := range fencingTable() {
		for _, b := range r.find(f) {
			if kept := f.unwaived(r.rule, []Hazard{b.Hazard}); len(kept) > 0 && b.Device != "" {
				b.Hazard = kept[0]
				all = append(all, b)
			}
		}
	}
	return all
}

// A fencingRule is a rule together with the function that finds the uses that it forbids.
type fencingRule struct {
	rule
	find func(*fencing) []Bar
}

// fencingTable lists the rules for fencing. Tools create the devices first and the levels afterward, so a hazard that a
// further level would remove is not refused.
func fencingTable() []fencingRule {
	return []fencingRule{
		{rule{name: "fence-plug"}, (*fencing).sharedPlugs},
		{rule{name: "fence-host-list", atUse: true}, (*fencing).unassignedPlugs},
		{rule{name: "fence-cycle"}, (*fencing).cycledOutlets},
		{rule{name: "fence-action"}, (*fencing).wrongActions},
		{rule{name: "fence-sbd-off"}, (*fencing).oldPills},
		{rule{name: "fence-unfencing"}, (*fencing).missingUnfencing},
		{rule{name: "fence-level-overlap"}, (*fencing).ignoredLevels},
		{rule{name: "fence-level-missing", atUse: true}, (*fencing).missingLevels},
		{rule{name: "fence-disks", atUse: true}, (*fencing).remainingDisks},
	}
}

func fencingRules() (rules []rule) {
	for _, r := range fencingTable() {
		r.reads = configuresFencing
		r.state = func(c *config) (found []Hazard) {
			for _, b := range r.find(c.readFencing()) {
				if !b.OnlyOff && !slices.ContainsFunc(found, func(h Hazard) bool { return h.Object == b.Object }) {
					found = append(found, b.Hazard)
				}
			}
			return found
		}
		rules = append(rules, r.rule)
	}
	return rules
}

// fixedPlugUsers returns the parameter that makes a device always switch the same machine, if it has one. It also returns
// the nodes that the configuration assigns to that device, and those that use it only for lack of a host list and levels.
func (f *fencing) fixedPlugUsers(d *device) (param string, assigned, others []string) {
	if param = fenceparam.FixedTarget(d.agent, d.params); param == "" {
		return "", nil, nil
	}
	for _, t := range f.targets {
		switch {
		case !d.serves(t.name) || !slices.Contains(t.devices(), d):
		case t.hasLevels || len(d.options.Hosts()) > 0:
			assigned = append(assigned, t.name)
		default:
			others = append(others, t.name)
		}
	}
	return param, assigned, others
}

func plugHazard(d *device, param string, nodes []string) Hazard {
	h := Hazard{
		Object: d.id,
		Problem: fmt.Sprintf("%s cannot be used, because it has the same %s for %s and %s and would fence the wrong machine",
			d.id, param, nodes[0], nodes[1]),
		Remedy: "name only the device's own node in pcmk_host_list",
	}
	if d.options.HostCheck == fenceparam.NoCheck || d.options.HostCheck == fenceparam.DynamicList {
		h.Remedy += " and remove pcmk_host_check"
	}
	if param == "plug" || param == "port" {
		h.Remedy += ", or replace " + param + " with pcmk_host_map"
	}
	return h
}

// sharedPlugs finds the devices that always switch the same machine, and are assigned to several nodes.
func (f *fencing) sharedPlugs() (bars []Bar) {
	for _, d := range f.devices {
		if param, assigned, _ := f.fixedPlugUsers(d); len(assigned) > 1 {
			bars = append(bars, Bar{Hazard: plugHazard(d, param, assigned), Device: d.id})
		}
	}
	return bars
}

// unassignedPlugs finds the devices that always switch the same machine, and do not say which node that is.
func (f *fencing) unassignedPlugs() (bars []Bar) {
	for _, d := range f.devices {
		param, assigned, others := f.fixedPlugUsers(d)
		if all := slices.Concat(assigned, others); len(all) > 1 {
			for _, node := range others {
				bars = append(bars, Bar{Hazard: plugHazard(d, param, all), Device: d.id, Node: node})
			}
		}
	}
	return bars
}

// cycledOutlets finds the devices that reboot the outlets of a node one after the other.
func (f *fencing) cycledOutlets() (bars []Bar) {
	for _, d := range f.devices {
		if !strings.EqualFold(d.params["method"], "cycle") {
			continue
		}
		h := Hazard{
			Object:  d.id,
			Problem: d.id + " cannot be used with method=cycle, because the outlets of a node would never all be off at once",
			Remedy:  "use method=onoff",
		}
		if strings.Contains(d.params["plug"]+d.params["port"], ",") {
			bars = append(bars, Bar{Hazard: h, Device: d.id})
		}
		for _, node := range d.options.Hosts() {
			if strings.Contains(d.options.Port(node), ",") {
				bars = append(bars, Bar{Hazard: h, Device: d.id, Node: node})
			}
		}
	}
	return bars
}

// wrongActions finds the devices whose actions are replaced with ones that leave the target running.
func (f *fencing) wrongActions() (bars []Bar) {
	for _, d := range f.devices {
		for _, action := range []string{"reboot", "off"} {
			if slices.Contains([]string{"on", "status", "monitor", "list", "metadata"}, d.verb(action)) && !fenceparam.IsHeuristic(d.agent) {
				bars = append(bars, Bar{
					Device:  d.id,
					Object:  d.id,
					Problem: fmt.Sprintf("%s cannot be used with pcmk_%s_action=%s, which fences nothing", d.id, action, d.verb(action)),
					Remedy:  "remove that parameter",
				})
			}
		}
	}
	for _, t := range f.targets {
		for _, level := range t.levels {
			switches := slices.DeleteFunc(slices.Clone(level), func(d *device) bool { return d.unfences || !d.serves(t.name) })
			for _, d := range switches {
				if len(switches) > 1 && d.verb("off") == "reboot" {
					bars = append(bars, Bar{
						Device: d.id, Level: idsOf(level),
						Object: d.id,
						Problem: d.id + " cannot be used with pcmk_off_action=reboot in a level of several switches, " +
							"because it could restore a node's power before the others have cut theirs",
						Remedy: "remove that parameter",
					})
				}
			}
		}
	}
	return bars
}

// oldPills finds the uses of fence_sbd that switch a node off. Before an "off", that agent looks at the target's slot, and
// reports success if it holds a poison pill. The pill can be left from an earlier fencing, on a disk that the node does not
// read. Only a reboot with method=cycle skips that check.
func (f *fencing) oldPills() (bars []Bar) {
	for _, d := range f.devices {
		if d.agent != "fence_sbd" {
			continue
		}
		switchesOff := func(action string) bool {
			return d.verb(action) != "reboot" || strings.EqualFold(d.params["method"], "onoff")
		}
		b := Bar{
			Device:  d.id,
			Object:  d.id,
			Problem: d.id + " cannot be used to switch a node off, because fence_sbd takes an old poison pill for a success",
			Remedy:  "use the agent fence_quorate_sbd",
		}
		b.OnlyOff = !switchesOff("reboot") && !switchesOff(f.options.Text("stonith-action"))
		if b.OnlyOff && !switchesOff("off") {
			continue
		}
		bars = append(bars, b)
		for _, t := range f.targets {
			for _, level := range t.levels {
				if len(level) > 1 && slices.Contains(level, d) { // Such a level reboots by switching off and on.
					bars = append(bars, Bar{Hazard: b.Hazard, Device: d.id, Level: idsOf(level)})
				}
			}
		}
	}
	return bars
}

// missingUnfencing finds the devices for disk reservations in a cluster that never unfences. No node has a key then, and
// the removal of a missing key succeeds.
func (f *fencing) missingUnfencing() (bars []Bar) {
	for _, d := range f.devices {
		if fenceparam.ReservedDisks(d.agent, d.params) != nil && !d.unfences && !f.usesUnfencing() {
			bars = append(bars, Bar{
				Device:  d.id,
				Object:  d.id,
				Problem: d.id + " cannot be used without unfencing, because it would never reserve its disks",
				Remedy:  "add the meta-attribute provides=unfencing",
			})
		}
	}
	return bars
}

func (f *fencing) usesUnfencing() bool {
	for set := range document.All(document.Child(f.root, "configuration"), "meta_attributes") {
		for pair := range document.Children(set, "nvpair") {
			if name := document.Get(pair, "name"); (name == "provides" || name == "requires") && document.Get(pair, "value") == "unfencing" {
				return true
			}
		}
	}
	return false
}

// configuresFencing reports whether the rules for fencing depend on an element. Node attributes are left out, because agents
// write them often. A level that becomes unsafe through an attribute is still not used.
func configuresFencing(e *etree.Element) bool {
	name := document.Get(e, "name")
	return e.Tag == "fencing-level" || document.Get(e, "class") == "stonith" ||
		strings.HasPrefix(name, "stonith") || strings.HasPrefix(name, "fencing")
}
