// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Config describes the cluster.
type Config struct {
	Nodes  []string // the cluster nodes
	Remote string   // the remote node
	// Chains lists all resources, grouped into chains of dependent resources. The members
	// of a chain run on one node, start in the given order and stop in reverse order.
	Chains [][]string
	// Promotable is the name of the promotable clone, which runs on all cluster nodes. In the
	// Chains field, this name refers only to the promoted instance.
	Promotable string
	// OnRemote is the resource that prefers the remote node.
	OnRemote string
}

// A Violation is a broken guarantee.
type Violation struct {
	Guarantee string // ID of the guarantee, from "G1" to "G5"
	Text      string
}

// An instance is a resource on a node.
type instance struct{ resource, node string }

// A Judge checks the events of one cluster against the guarantees.
type Judge struct {
	cfg Config

	// The field held tracks the resource instances that might be active. An entry is false while the instance is
	// starting, and true once the instance has started. For the promotable clone, an entry is false during the
	// promotion and true after it.
	held     map[instance]bool
	clones   map[instance]bool // active instances of the promotable clone
	unfenced map[instance]bool // instances on lost nodes; removed when the node is fenced or probed
	off      map[string]bool
	acked    map[string]bool

	round      round
	violations []Violation
}

// A round holds the faults of the current test round. The faults determine which nodes the cluster may fence and
// which resources the cluster may stop.
type round struct {
	faults   int             // number of major and minor faults on cluster nodes
	faulty   map[string]bool // nodes that had a major fault
	touched  map[string]bool // nodes that had a major or minor fault
	mayStop  map[string]bool // nodes and resources for which a stop is allowed
	vanished map[string]bool // resources that died without a stop action
}

func newRound() round {
	return round{0, map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}}
}

// New creates a judge for a cluster in which nothing runs yet.
func New(cfg Config) *Judge {
	return &Judge{
		cfg:      cfg,
		held:     map[instance]bool{},
		clones:   map[instance]bool{},
		unfenced: map[instance]bool{},
		off:      map[string]bool{},
		acked:    map[string]bool{},
		round:    newRound(),
	}
}

// Observe processes the next event and returns the violations that the event reveals.
func (j *Judge) Observe(e Event) []Violation {
	j.violations = nil
	switch e.Kind {
	case Begin, End:
		// Ignore events from a node that is powered off, because its processes take a
		// moment to die.
		if !j.off[e.Node] {
			j.onAction(e.Kind, e.Detail, instance{e.Resource, e.Node})
		}
	case Crash:
		j.markDead(instance{e.Resource, e.Node})
	case Off:
		j.powerOff(e.Node)
	case On:
		delete(j.off, e.Node)
	case Fenced:
		j.onFenced(e.Node)
	case Fault, Disturb:
		j.onFault(e)
	case MayStop:
		j.round.mayStop[e.Node] = true
		j.allowStops(e.Resource)
	case Deadline:
		if missing := j.Missing(); len(missing) > 0 {
			j.report("G4", "these services were not recovered in time: %s", strings.Join(missing, ", "))
		}
	case Acked:
		j.acked[e.Detail] = true
	case Stored:
		j.checkStoredWrites(e.Node, strings.Fields(e.Detail))
	case Rest:
		j.round = newRound()
	case Note:
	}
	return j.violations
}

// Holders returns the nodes on which a resource may be active or, for the promotable
// clone, promoted.
func (j *Judge) Holders(resource string) []string { return nodesOf(j.held, resource) }

// Missing returns the services that are not running as the configuration requires.
func (j *Judge) Missing() []string {
	var missing []string
	for _, r := range slices.Concat(j.cfg.Chains...) {
		if h := j.Holders(r); len(h) != 1 || !j.held[instance{r, h[0]}] {
			missing = append(missing, r)
		}
	}
	for _, n := range j.cfg.Nodes {
		if !j.off[n] && !j.clones[instance{j.cfg.Promotable, n}] {
			missing = append(missing, j.cfg.Promotable+" on "+n)
		}
	}
	return missing
}

func nodesOf(set map[instance]bool, resource string) []string {
	var nodes []string
	for i := range set {
		if i.resource == resource {
			nodes = append(nodes, i.node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

func (j *Judge) report(guarantee, format string, args ...any) {
	j.violations = append(j.violations, Violation{guarantee, fmt.Sprintf(format, args...)})
}

func (j *Judge) onAction(kind Kind, action string, i instance) {
	clone := i.resource == j.cfg.Promotable
	switch {
	case action == "probe":
		delete(j.unfenced, i)
	case clone && action == "start":
		j.clones[i] = kind == End
	case action == "start", action == "promote", action == "migrate_from":
		if kind == Begin {
			j.checkStart(action, i)
		}
		j.held[i] = kind == End
	case kind == Begin:
		j.checkStop(action, i)
	default: // A stop, demote or migrate_to has completed.
		delete(j.held, i)
		delete(j.unfenced, i)
		if action == "stop" {
			delete(j.clones, i)
		}
	}
}

func (j *Judge) checkStart(action string, i instance) {
	for _, n := range j.Holders(i.resource) {
		if n != i.node {
			j.report("G1", "%s of %s on %s began while %s still held the resource", action, i.resource, i.node, n)
		}
	}
	for _, n := range nodesOf(j.unfenced, i.resource) {
		if n != i.node {
			j.report("G2", "%s of %s on %s began before %s was fenced", action, i.resource, i.node, n)
		}
	}
	chain, k := j.chain(i.resource)
	// A resource may start only while its predecessor in the chain is running. The exception is a
	// predecessor that has died, because the cluster may not have noticed that yet.
	if k > 0 && !j.held[instance{chain[k-1], i.node}] && !j.round.vanished[chain[k-1]] {
		j.report("G1", "%s of %s on %s began before %s was ready", action, i.resource, i.node, chain[k-1])
	}
}

func (j *Judge) checkStop(action string, i instance) {
	chain, k := j.chain(i.resource)
	if j.held[i] && k+1 < len(chain) && j.held[instance{chain[k+1], i.node}] {
		j.report("G1", "%s of %s on %s began while %s was still running", action, i.resource, i.node, chain[k+1])
	}
	if !j.held[i] && !j.clones[i] {
		return
	}
	// If a test round has two or more faults, the cluster might have lost quorum. It is then allowed to stop any
	// resource. In other rounds, each stop needs a specific cause.
	if j.round.faults < 2 && !j.round.mayStop[i.node] && !j.round.mayStop[i.resource] {
		j.report("G3", "%s of %s on %s without a cause", action, i.resource, i.node)
		return
	}
	if j.held[i] {
		// Allow further stops of this resource's chain, because the chain might move more than once before it settles.
		j.allowStops(i.resource)
	}
}

// chain returns the chain of dependent resources that contains a resource, and the
// resource's position in that chain.
func (j *Judge) chain(resource string) ([]string, int) {
	for _, chain := range j.cfg.Chains {
		if k := slices.Index(chain, resource); k >= 0 {
			return chain, k
		}
	}
	return nil, 0
}

func (j *Judge) allowStops(resource string) {
	chain, _ := j.chain(resource)
	for _, r := range chain {
		j.round.mayStop[r] = true
	}
}

func (j *Judge) markDead(i instance) {
	delete(j.held, i)
	delete(j.clones, i)
	j.round.vanished[i.resource] = true
	j.allowStops(i.resource)
}

func (j *Judge) powerOff(node string) {
	j.off[node] = true
	for i := range j.held {
		if i.node == node {
			j.unfenced[i] = true
			j.markDead(i)
		}
	}
	delete(j.clones, instance{j.cfg.Promotable, node})
}

func (j *Judge) onFault(e Event) {
	j.round.touched[e.Node] = true
	if e.Node != j.cfg.Remote {
		j.round.faults++
	}
	if e.Kind == Fault {
		j.round.faulty[e.Node] = true
		j.round.mayStop[e.Node] = true
		// The faulty node might host the connection to the remote node. The cluster is therefore also allowed to
		// stop the resource that runs on the remote node.
		j.allowStops(j.cfg.OnRemote)
	}
}

func (j *Judge) onFenced(node string) {
	overlap := j.round.faults >= 2 && (j.round.touched[node] || node == j.cfg.Remote)
	if !j.round.faulty[node] && !overlap {
		j.report("G3", "%s was fenced without a cause", node)
	}
	j.powerOff(node)
	j.allowStops(j.cfg.OnRemote)
	maps.DeleteFunc(j.unfenced, func(i instance, _ bool) bool { return i.node == node })
}

func (j *Judge) checkStoredWrites(node string, writes []string) {
	for _, w := range slices.Sorted(maps.Keys(j.acked)) {
		if !slices.Contains(writes, w) {
			j.report("G5", "the CIB of %s lacks acknowledged write %s", node, w)
			delete(j.acked, w) // Report each lost write only once.
		}
	}
}
