// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
)

// A circuit controls either the machines' power or their access to shared disks. It consists of one fence device
// or of a redundant pair of devices. A machine keeps its power or access as long as at least one device of the
// circuit is on. Each "device" line of a scenario defines one circuit.
type circuit struct {
	line    Line
	kind    string // "switch", "strips", "fabric", "reservation" or "sbd"
	level   int    // the fencing level; circuits with the same level must all succeed
	devices []*device
}

func (c *circuit) isStorage() bool { return c.kind == "fabric" || c.kind == "reservation" }

func (c *circuit) agent() string {
	if c.kind == "sbd" {
		return "fence_quorate_sbd"
	}
	return "fence_" + c.kind
}

func (c *circuit) supplies(m *machine) bool {
	return slices.ContainsFunc(c.devices, func(d *device) bool { return d.isOn(m) })
}

// hasPower reports whether the power strips, if there are any, let the machine run.
func (m *machine) hasPower() bool {
	return !slices.ContainsFunc(m.w.cfg.circuits, func(c *circuit) bool { return !c.isStorage() && !c.supplies(m) })
}

// hasDisks reports whether the machine can write to the shared disks. Without storage fencing, it always can.
func (m *machine) hasDisks() bool {
	return !slices.ContainsFunc(m.w.cfg.circuits, func(c *circuit) bool { return c.isStorage() && !c.supplies(m) })
}

// addCircuit adds the fence devices that a "device" line of the scenario describes. Each device is named after its
// kind. If the line describes two devices, their names end in "-a" and "-b". By default, the first "device" line
// gets fencing level 1, the second gets level 2, and so on.
func (c *config) addCircuit(l Line) {
	added := &circuit{line: l, kind: l.text("kind", "switch"), level: l.number("level", len(c.circuits)+1)}
	suffixes := []string{""}
	if added.kind == "strips" || added.kind == "fabric" && l.number("paths", 1) > 1 {
		suffixes = []string{"-a", "-b"}
	}
	for _, suffix := range suffixes {
		added.devices = append(added.devices, &device{name: added.kind + suffix, circuit: added, outlets: map[*machine]bool{}})
	}
	c.circuits, c.devices = append(c.circuits, added), append(c.devices, added.devices...)
}

func (c *config) device(name string) *device {
	return c.devices[slices.IndexFunc(c.devices, func(d *device) bool { return d.name == name })]
}

func (c *config) devicesOfLevel(level int) []*device {
	return slices.DeleteFunc(slices.Clone(c.devices), func(d *device) bool { return d.circuit.level != level })
}

func (c *config) hasStorage() bool { return slices.ContainsFunc(c.circuits, (*circuit).isStorage) }

// beginsLevel reports whether a device is the first of its level.
func (c *config) beginsLevel(d *device) bool { return c.devicesOfLevel(d.circuit.level)[0] == d }

func (c *config) writeDevices(x *xmlText) {
	for _, d := range c.devices {
		x.add(`<primitive id="%s" class="stonith" type="%s"><instance_attributes id="%[1]s-params">`, d.name, d.circuit.agent())
		x.pair(d.name, "pcmk_host_list", "node1 node2 node3 node4 node5 node6 far")
		delay := d.circuit.line.text("delay", "")
		if c.twoNode() && c.beginsLevel(d) {
			delay = "node1:5s"
		}
		x.pair(d.name, "pcmk_delay_base", delay)
		x.pair(d.name, "pcmk_trust_off", "true")
		x.pair(d.name, "pcmk_action_limit", d.circuit.line.text("action-limit", ""))
		x.add(`</instance_attributes>`)
		if d.circuit.isStorage() {
			x.add(`<meta_attributes id="%s-meta">`, d.name)
			x.pair(d.name, "provides", "unfencing")
			x.add(`</meta_attributes>`)
		}
		x.add(`</primitive>`)
	}
}

// writeTopology writes the fencing levels, which are the same for all machines. It writes nothing if the cluster
// has fewer than two fence devices.
func (c *config) writeTopology(x *xmlText) {
	if len(c.devices) < 2 {
		return
	}
	x.add(`<fencing-topology>`)
	for _, first := range c.devices {
		if !c.beginsLevel(first) {
			continue
		}
		var names []string
		for _, d := range c.devicesOfLevel(first.circuit.level) {
			names = append(names, d.name)
		}
		x.add(`<fencing-level id="level-%d" index="%[1]d" target-pattern=".*" devices="%s"/>`,
			first.circuit.level, strings.Join(names, ","))
	}
	x.add(`</fencing-topology>`)
}

// canFence reports whether the given nodes are able to fence the target. If fence devices are used, there must be a
// fencing level in which all devices work. A disk reservation device works only if a node other than the target holds a
// reservation.
func (w *world) canFence(able []*machine, target *machine) bool {
	if w.cfg.fencing != "device" {
		return w.cfg.fencing != "none" && !w.cfg.devices[0].isBroken(w.now)
	}
	unusable := func(d *device) bool {
		canRevoke := func(m *machine) bool { return m != target && d.isOn(m) }
		return d.isBroken(w.now) || d.circuit.kind == "reservation" && !slices.ContainsFunc(able, canRevoke) ||
			d.circuit.kind == "sbd" && !w.canSendPill(able, target)
	}
	return slices.ContainsFunc(w.cfg.devices, func(d *device) bool {
		return !slices.ContainsFunc(w.cfg.devicesOfLevel(d.circuit.level), unusable)
	})
}
