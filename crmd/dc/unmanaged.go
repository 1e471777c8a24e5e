// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// wasUnmanagedAttr is the node_state attribute in which the DC stores a node's part of [reprobes.doubted] for the next DC.
const wasUnmanagedAttr = "was_unmanaged"

// The reprobes type makes the scheduler probe a resource when the cluster begins to manage it again. While a resource is
// unmanaged or in maintenance, an administrator can start, stop or promote it by hand on any node.
type reprobes struct {
	*view.Cluster
	unpacked *unpacked
	writer   *writer

	// doubted holds, by node UUID, the resources that have been unmanaged since they were last probed or stopped there.
	// It is nil until it has been read from the CIB.
	doubted map[string]map[string]bool
	// hasSetting caches the result of [status.HasUnmanagingSetting], or is nil.
	hasSetting *bool
	// The resources that were unmanaged, and the UUIDs of the nodes that were in maintenance, at the last update.
	resources, nodes map[string]bool
}

func (p *reprobes) isUnmanaged(uuid, rsc string) bool { return p.nodes[uuid] || p.resources[rsc] }

func (p *reprobes) nodeStates() []*etree.Element {
	return slices.Collect(document.Children(document.Section(p.Root, "status"), "node_state"))
}

func (p *reprobes) doubt(uuid, rsc string) {
	if p.doubted[uuid] == nil {
		p.doubted[uuid] = map[string]bool{}
	}
	p.doubted[uuid][rsc] = true
}

// load adds the resources that the CIB lists in [wasUnmanagedAttr].
func (p *reprobes) load() {
	if p.doubted == nil {
		p.doubted = map[string]map[string]bool{}
	}
	for _, state := range p.nodeStates() {
		for rsc := range strings.FieldsSeq(document.Get(state, wasUnmanagedAttr)) {
			p.doubt(document.ID(state), rsc)
		}
	}
}

// configChanged calls update at once, because a short maintenance can end before the next scheduler run.
func (p *reprobes) configChanged() {
	p.hasSetting = nil
	p.update()
}

// update finds out what is unmanaged now, and doubts its history. It forgets a resource that a node's history does not
// list, because the scheduler probes that resource anyway.
func (p *reprobes) update() {
	if p.Root == nil || p.Stale {
		return
	}
	if p.doubted == nil {
		p.load()
	}
	p.findUnmanaged()
	old := p.doubted
	p.doubted = map[string]map[string]bool{}
	for _, state := range p.nodeStates() {
		uuid := document.ID(state)
		if document.Child(state, "lrm") == nil {
			p.doubted[uuid] = old[uuid] // The node may bring its old history back when it joins.
		}
		if len(old[uuid])+len(p.resources) == 0 && !p.nodes[uuid] {
			continue
		}
		for e := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			if rsc := document.ID(e); old[uuid][rsc] || p.isUnmanaged(uuid, rsc) {
				p.doubt(uuid, rsc)
			}
		}
	}
	p.store()
}

// mayHaveUnmanaged is a cheap test that spares most clusters the cost of unpacking the CIB.
func (p *reprobes) mayHaveUnmanaged() bool {
	if p.hasSetting == nil {
		p.hasSetting = new(status.HasUnmanagingSetting(p.Root))
	}
	return *p.hasSetting || p.Options.Bool("maintenance-mode") || slices.ContainsFunc(p.nodeStates(), func(state *etree.Element) bool {
		return value.True(p.Seen.Attr(document.ID(state), "maintenance"))
	})
}

func (p *reprobes) findUnmanaged() {
	if !p.mayHaveUnmanaged() {
		p.resources, p.nodes = nil, nil
		return
	}
	c := p.unpacked.cluster()
	if c == nil {
		return
	}
	p.resources, p.nodes = map[string]bool{}, map[string]bool{}
	for _, n := range c.Nodes {
		p.nodes[string(n.ID)] = n.Maintenance
	}
	// The instances of an anonymous clone share an ID. One that is unmanaged because of its node says nothing about the others.
	managed := map[string]bool{}
	for queue := slices.Clone(c.Resources); len(queue) > 0; queue = append(queue[1:], queue[0].Children...) {
		if r := queue[0]; r.Variant == status.Primitive && !r.Is(status.Removed) && !r.Any(status.IsConnection|status.FenceDevice) {
			id := r.PrintableID()
			managed[id] = managed[id] || r.Is(status.Managed)
			p.resources[id] = !managed[id]
		}
	}
}

// noteResult handles the result of an operation.
func (p *reprobes) noteResult(e event) {
	switch {
	case p.isUnmanaged(e.uuid, e.rsc):
		p.doubt(e.uuid, e.rsc)
	case !e.refresh && (e.isProbe() || e.op == "stop"):
		delete(p.doubted[e.uuid], e.rsc)
	}
}

// store writes the doubted resources to the CIB.
func (p *reprobes) store() {
	if p.doubted == nil || p.Stale {
		return
	}
	for _, state := range p.nodeStates() {
		uuid := document.ID(state)
		if list := strings.Join(slices.Sorted(maps.Keys(p.doubted[uuid])), " "); list != document.Get(state, wasUnmanagedAttr) {
			p.writer.writeStatus("unmanaged resources of node "+uuid, document.New("node_state", "id", uuid, wasUnmanagedAttr, list))
		}
	}
}

// show returns the CIB to pass to the scheduler. If any doubted resources are managed again, the result is a copy that
// lists them in [status.ReprobeAttr].
func (p *reprobes) show(root *etree.Element) *etree.Element {
	due := map[string]string{}
	for uuid, doubted := range p.doubted {
		list := slices.DeleteFunc(slices.Sorted(maps.Keys(doubted)), func(rsc string) bool { return p.isUnmanaged(uuid, rsc) })
		if len(list) > 0 {
			due[uuid] = strings.Join(list, " ")
		}
	}
	if len(due) == 0 {
		return root
	}
	root = document.Clone(root)
	for state := range document.Children(document.Section(root, "status"), "node_state") {
		if list := due[document.ID(state)]; list != "" {
			document.Set(state, status.ReprobeAttr, list)
		}
	}
	return root
}
