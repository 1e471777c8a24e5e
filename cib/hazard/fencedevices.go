// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/topology"
	"github.com/quorate/quorate/internal/fenceparam"
)

// A device is a fence device that is not disabled.
type device struct {
	id, agent string
	params    map[string]string
	options   fenceparam.Options
	unfences  bool
}

// verb returns the action that the agent is told to run. The standard agents ignore its case.
func (d *device) verb(action string) string { return strings.ToLower(d.options.Verb(action)) }

// A target is a node with the fencing that the configuration provides for it.
type target struct {
	name      string
	hasLevels bool
	// The field levels lists the levels whose devices all exist. If the topology has none for the node, each device that
	// may fence the node forms a level.
	levels [][]*device
	// The fields configured and ignored are the results of [topology.Of].
	configured, ignored []topology.Level
}

// devices returns the devices of the target's levels.
func (t *target) devices() []*device { return slices.Concat(t.levels...) }

// A fencing is the part of a CIB that the rules for fencing read.
type fencing struct {
	*config
	devices []*device
	targets []*target
}

func (c *config) readFencing() *fencing {
	f := &fencing{config: c}
	var remotes []string
	for _, p := range c.primitives() {
		switch {
		case p.agent == agent{"ocf", "pacemaker", "remote"}:
			remotes = append(remotes, p.id)
		case p.class == "stonith" && !p.isDisabled():
			d := &device{id: p.id, agent: p.kind, params: p.params(), unfences: strings.EqualFold(p.meta()["provides"], "unfencing")}
			d.options, _ = fenceparam.ParseOptions(d.params) // An invalid parameter keeps its default.
			f.devices = append(f.devices, d)
		}
	}
	if len(f.devices) > 0 {
		for _, name := range slices.Concat(f.clusterNodes(), remotes) {
			f.targets = append(f.targets, f.readTarget(name))
		}
	}
	return f
}

// clusterNodes returns the names of the cluster nodes. If a file has no nodes yet, the devices' host lists stand in.
func (f *fencing) clusterNodes() (names []string) {
	for n := range document.Children(document.Section(f.root, "nodes"), "node") {
		if kind := document.Get(n, "type"); kind != "remote" && kind != "ping" {
			names = append(names, document.Get(n, "uname"))
		}
	}
	if len(names) > 0 {
		return names
	}
	for _, d := range f.devices {
		for _, name := range d.options.Hosts() {
			names = append(names, strings.ToLower(name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f *fencing) readTarget(name string) *target {
	t := &target{name: name}
	t.configured, t.ignored = topology.Of(f.root, name)
	t.hasLevels = len(t.configured) > 0
	for _, l := range t.configured {
		if level := f.find(l.Devices); len(level) == len(l.Devices) {
			t.levels = append(t.levels, level)
		}
	}
	for _, d := range f.devices {
		if !t.hasLevels && d.serves(name) {
			t.levels = append(t.levels, []*device{d})
		}
	}
	return t
}

// serves reports whether a device may act on a node.
func (d *device) serves(node string) bool {
	return !d.options.Excludes(node) && !fenceparam.IsHeuristic(d.agent)
}

// find returns those of the devices with the given IDs that exist.
func (f *fencing) find(ids []string) (found []*device) {
	for _, id := range ids {
		if at := slices.IndexFunc(f.devices, func(d *device) bool { return d.id == id }); at >= 0 {
			found = append(found, f.devices[at])
		}
	}
	return found
}

func idsOf(devices []*device) (ids []string) {
	for _, d := range devices {
		ids = append(ids, d.id)
	}
	return ids
}
