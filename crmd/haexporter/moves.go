// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"maps"
	"strings"
	"sync"

	"github.com/beevik/etree"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// maxPlacements limits the number of placements that are tracked. Deleted resources are dropped only by a scrape, so
// the limit matters on a node that nobody scrapes.
const maxPlacements = 1 << 14

// A placementKey names what can move: a resource, or the promoted role of a resource.
type placementKey struct {
	resource string
	promoted bool
}

type placement struct {
	node  string // the node on which the resource or role was last seen
	moves uint64
}

// placements counts moves. It follows the changes of the CIB, because comparing one scrape with the next would miss a
// resource that moves away and back in between.
type placements struct {
	mu    sync.Mutex
	known map[placementKey]placement // guarded by mu
}

// Observe counts the moves of resources. Call it with the whole CIB when a watch begins, and then with each patchset.
// It does not keep or modify its argument, and does not wait for a scrape.
func (c *Collector) Observe(change *etree.Element) {
	isPatchset := change.Tag != "cib"
	for entry := range document.All(change, "lrm_rsc_op") {
		if !strings.HasSuffix(document.ID(entry), "_last_0") || document.Get(entry, "op-status") != "0" {
			continue
		}
		resource, action, _, err := graph.ParseOpKey(document.Get(entry, "operation_key"))
		node := document.Get(entry, "on_node")
		if err != nil || node == "" {
			continue
		}
		switch action + " " + document.Get(entry, "rc-code") {
		case "start 0", "migrate_from 0":
			c.placements.set(placementKey{resource, false}, node, isPatchset)
		case "promote 0":
			c.placements.set(placementKey{resource, true}, node, isPatchset)
		case "monitor 0", "reload 0", "reload-agent 0":
			c.placements.set(placementKey{resource, false}, node, false)
		case "monitor 8":
			c.placements.set(placementKey{resource, true}, node, false)
		}
	}
}

// set records the node of a resource or role. A change of the node counts as a move only if hasArrived is true.
func (p *placements) set(key placementKey, node string, hasArrived bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	old, isKnown := p.known[key]
	if !isKnown && len(p.known) >= maxPlacements {
		return
	}
	if hasArrived && isKnown && old.node != node {
		old.moves++
	}
	// Copy the strings, which may share their memory with a whole document.
	key.resource = strings.Clone(key.resource)
	p.known[key] = placement{strings.Clone(node), old.moves}
}

// keep drops all placements but the given ones, and returns a copy of the remaining placements.
func (p *placements) keep(keys map[placementKey]bool) map[placementKey]placement {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.known, func(key placementKey, _ placement) bool { return !keys[key] })
	return maps.Clone(p.known)
}

// addMoves adds the move counter of each resource that runs or is promoted on one node at a time.
func (s *scrape) addMoves(c *status.Cluster, p *placements) {
	keys := map[placementKey]bool{}
	var add func(r *status.Resource)
	add = func(r *status.Resource) {
		for _, child := range r.Children {
			add(child)
		}
		switch top := r.Top(false); {
		case r.Variant != status.Primitive || r.Is(status.Removed):
		case top.Variant != status.Clone || r.Is(status.Unique):
			keys[placementKey{r.ID, false}] = true
		case top.Is(status.Promotable) && top.PromotedMax == 1:
			keys[placementKey{r.XMLID(), true}] = true
		}
	}
	for _, r := range c.Resources {
		add(r)
	}
	known := p.keep(keys)
	for key := range keys {
		s.metric(prometheus.CounterValue, "quorate_resource_moves_total",
			"Number of times that the resource was started or promoted on a different node than before.",
			float64(known[key].moves), labels{"resource", key.resource})
	}
}
